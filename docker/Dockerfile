# Two stages. The first has the compilers, and the second only the runtime libraries. The entry point switches to an
# unprivileged user.
FROM debian:12-slim AS build
WORKDIR /src
COPY .ci/install .ci/install
RUN .ci/install build
COPY . .
RUN .ci/build release

FROM debian:12-slim
WORKDIR /tmp/install
COPY .ci/install .ci/install
RUN .ci/install runtime && .ci/install packages redis-tools \
    && rm -rf /var/lib/apt/lists/* /tmp/install \
    && useradd --system --home-dir /data --create-home orrery
COPY --from=build /src/build/release/src/server/orrery-server docker/entrypoint /usr/local/bin/
RUN ln -s orrery-server /usr/local/bin/redis-server
COPY --chown=orrery config/orrery.conf /etc/orrery/orrery.conf
WORKDIR /data
VOLUME /data
EXPOSE 6379 16379
# If you set requirepass, give the health check the same password:
#   docker run -e REDISCLI_AUTH=... orrery --requirepass ...
HEALTHCHECK --interval=5s --timeout=2s --start-period=10s \
    CMD [ -n "$REDISCLI_AUTH" ] || unset REDISCLI_AUTH; redis-cli cluster info | grep -q cluster_state:ok
ENTRYPOINT ["entrypoint"]
CMD ["orrery-server"]
