"""A real etcd, API server and controller manager of Kubernetes on loopback, and Helm."""
from __future__ import annotations

import contextlib
import http.client
import json
import os
import pathlib
import secrets
import ssl
import subprocess

import processes

BIN = pathlib.Path(os.environ.get("KUBERNETES_BIN") or os.path.join(os.environ["COMPAT_WORK"], "tools/bin"))
CONTROLLERS = "statefulset-controller,job-controller,disruption-controller,serviceaccount-controller"


class ControlPlane(contextlib.ExitStack):
    def __init__(self, root: pathlib.Path, address: str) -> None:
        super().__init__()
        self.root, self.address, self.token = root, address, secrets.token_hex(16)
        self.port, self.etcd_port, self.etcd_peer_port = processes.free_ports(3)
        self.config = root / "kubeconfig"

    def _run(self, program: str, *options: str) -> None:
        self.callback(processes.end_server, processes.start_server([BIN / program, *options], str(self.root),
                                                                   program + ".log"), 9)

    def start(self) -> None:
        root, etcd = self.root, f"http://127.0.0.1:{self.etcd_port}"
        subprocess.run(["openssl", "genrsa", "-out", root / "accounts.key"], check=True, capture_output=True)
        (root / "tokens").write_text(f"{self.token},admin,admin,system:masters\n")
        self._run("etcd", f"--data-dir={root}/etcd", f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}",
                  f"--listen-peer-urls=http://127.0.0.1:{self.etcd_peer_port}", "--unsafe-no-fsync")
        # The feature copies a machine's zone to its pods. It is on by default from Kubernetes 1.35.
        self._run("kube-apiserver", f"--etcd-servers={etcd}", f"--cert-dir={root}/certificates",
                  "--bind-address=127.0.0.1", f"--secure-port={self.port}", f"--advertise-address={self.address}",
                  f"--token-auth-file={root}/tokens", "--service-cluster-ip-range=10.96.0.0/24",
                  "--service-account-issuer=trial", f"--service-account-key-file={root}/accounts.key",
                  f"--service-account-signing-key-file={root}/accounts.key",
                  "--feature-gates=PodTopologyLabelsAdmission=true")
        processes.expect_soon(self._is_ready, "the API server is ready", 240)
        self.config.touch(0o600)
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "trial",
            "clusters": [{"name": "trial", "cluster": {
                "server": f"https://localhost:{self.port}", "tls-server-name": "kubernetes",
                "certificate-authority": f"{root}/certificates/apiserver.crt"}}],
            "users": [{"name": "admin", "user": {"token": self.token}}],
            "contexts": [{"name": "trial", "context": {"cluster": "trial", "user": "admin"}}]}))
        self._run("kube-controller-manager", f"--kubeconfig={self.config}", f"--controllers={CONTROLLERS}",
                  "--leader-elect=false", "--secure-port=0")

    def _is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            return self.request("GET", "/readyz")[0] == 200
        return False

    def request(self, method: str, path: str, body: object = None) -> tuple[int, bytes]:
        context = ssl.create_default_context(cafile=self.root / "certificates/apiserver.crt")
        context.check_hostname = False
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.port, context=context)) as connection:
            connection.request(method, path, None if body is None else json.dumps(body),
                               {"Authorization": "Bearer " + self.token, "Content-Type": kind})
            response = connection.getresponse()
            return response.status, response.read()

    def call(self, method: str, path: str, body: object = None) -> dict:
        status, text = self.request(method, path, body)
        assert status < 300, (path, status, text)
        return json.loads(text)

    def helm(self, *words: object) -> str:
        folders = {f"HELM_{kind}_HOME": str(self.root / "helm") for kind in ("CACHE", "CONFIG", "DATA")}
        done = subprocess.run([BIN / "helm", f"--kubeconfig={self.config}", *map(str, words)], text=True,
                              capture_output=True, env=dict(os.environ, **folders))
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout
