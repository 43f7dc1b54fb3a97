# Two stages. The first has the compilers, and the second only the runtime libraries. The entry point switches to an
# unprivileged user.
FROM debian:12-slim AS build
WORKDIR /src
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
COPY .ci/install .ci/toolchain .ci/
RUN .ci/install build && .ci/install packages ca-certificates && .ci/toolchain gcc cmake
COPY . .
RUN packaging/build

FROM debian:12-slim
# The user has the same id as in the official Redis image, and `redis` is a second name for it.
RUN for name in orrery redis; do \
      groupadd --system --non-unique --gid 999 $name \
      && useradd --system --non-unique --uid 999 --gid 999 --home-dir /data $name || exit 1; \
    done \
    && install -d -o orrery -g orrery /data /etc/orrery
COPY .ci/install /tmp/install
RUN /tmp/install runtime && /tmp/install packages redis-tools && rm -rf /var/lib/apt/lists/* /tmp/install
COPY --from=build /src/build/optimized/src/server/orrery-server /usr/local/bin/
COPY docker/entrypoint docker/healthcheck docker/secrets.sh /usr/local/bin/
RUN ln -s orrery-server /usr/local/bin/redis-server && ln -s entrypoint /usr/local/bin/docker-entrypoint.sh
COPY --chown=orrery:orrery config/orrery.conf /etc/orrery/orrery.conf
WORKDIR /data
VOLUME /data
EXPOSE 6379 16379
HEALTHCHECK --interval=5s --timeout=2s --start-period=10s CMD ["healthcheck"]
ENTRYPOINT ["entrypoint"]
CMD ["orrery-server"]
