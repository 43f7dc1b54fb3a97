"""Takes the place of scheduler, kubelet, container engine and DNS.

It runs the pods that the API server lists, each as a process in namespaces of its own, with a new address. It follows
their arguments, variables, volumes, readiness probes and hooks. It restarts nothing and limits no resources."""
from __future__ import annotations

import base64
import contextlib
import os
import pathlib
import re
import signal
import subprocess
import threading
import time
import urllib.request

import processes
from control_plane import ControlPlane

NAMESPACE = "/api/v1/namespaces/shop"
GATEWAY = "10.244.0.1"
ZONE_LABEL = "topology.kubernetes.io/zone"
CONTAINER = pathlib.Path(__file__).with_name("container")
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def ip(line: str) -> None:
    subprocess.run(["ip", *line.split()], check=True)


def make_network() -> None:
    for line in "link set lo up", "link add pods type bridge", f"addr add {GATEWAY}/24 dev pods", "link set pods up":
        ip(line)


class Pod:
    def __init__(self, kubelet: Kubelet, manifest: dict, number: int) -> None:
        self.kubelet, self.manifest, self.spec = kubelet, manifest, manifest["spec"]
        self.name, self.container = manifest["metadata"]["name"], self.spec["containers"][0]
        self.address, self.network = f"10.244.0.{number}", f"pod{number}"
        self.folder = kubelet.root / f"{self.name}.{number}"
        self.status: dict = {}
        self.stopper: threading.Thread | None = None
        self.is_ready = False
        (self.folder / "root").mkdir(parents=True)
        ip(f"netns add {self.network}")
        ip(f"link add {self.network} type veth peer name eth0 netns {self.network}")
        ip(f"link set {self.network} master pods up")
        for line in "link set lo up", f"addr add {self.address}/24 dev eth0", "link set eth0 up":
            ip(f"-n {self.network} {line}")
        self.variables = {each["name"]: each.get("value") or self._field(each["valueFrom"]["fieldRef"]["fieldPath"])
                          for each in self.container["env"]}
        volumes = {volume["name"]: self._volume(volume) for volume in self.spec["volumes"]}
        self.mounts = [f"{volumes[mount['name']]}:{mount['mountPath']}:{'ro' if mount.get('readOnly') else 'rw'}"
                       for mount in self.container["volumeMounts"]]
        words = [*self.container.get("command", ["entrypoint"]), *self.container.get("args", [])]
        self.process = self.run([re.sub(r"\$\((\w+)\)", lambda found: self.variables.get(found[1], found[0]), word)
                                 for word in words], "log")

    def _field(self, path: str) -> str:
        if label := re.fullmatch(r"metadata\.labels\['(.*)'\]", path):
            return self.manifest["metadata"]["labels"].get(label[1], "")
        return {"metadata.name": self.name, "status.podIP": self.address}[path]

    def _volume(self, volume: dict) -> pathlib.Path:
        if "persistentVolumeClaim" in volume:
            folder = self.kubelet.claim(volume["persistentVolumeClaim"]["claimName"])
            folder.mkdir(parents=True, exist_ok=True)
            os.chown(folder, 0, self.spec["securityContext"]["fsGroup"])
            folder.chmod(0o2770)
            return folder
        folder = self.folder / volume["name"]
        folder.mkdir()
        is_secret = "secret" in volume
        path = f"secrets/{volume['secret']['secretName']}" if is_secret else f"configmaps/{volume['configMap']['name']}"
        for name, text in self.kubelet.plane.call("GET", f"{NAMESPACE}/{path}")["data"].items():
            (folder / name).write_bytes(base64.b64decode(text) if is_secret else text.encode())
            os.chown(folder / name, 0, self.spec["securityContext"]["fsGroup"])
            (folder / name).chmod(volume["secret" if is_secret else "configMap"]["defaultMode"])
        return folder

    def run(self, command: list[str], log: str) -> subprocess.Popen:
        user = "{runAsUser}:{runAsGroup}".format(**self.spec["securityContext"])
        return processes.start_server(
            ["nsenter", f"--net=/run/netns/{self.network}", "unshare", "--mount", CONTAINER, self.folder / "root",
             self.kubelet.hosts, self.kubelet.server, user, *self.mounts, "--",
             *(f"{name}={value}" for name, value in self.variables.items()), *command], str(self.folder), log)

    def passes(self, kind: str) -> bool:
        probe = self.container[kind]
        port = {each["name"]: each["containerPort"] for each in self.container["ports"]}[probe["httpGet"]["port"]]
        with contextlib.suppress(OSError):
            DIRECT.open(f"http://{self.address}:{port}{probe['httpGet']['path']}", timeout=probe["timeoutSeconds"])
            return True
        return False

    def report(self) -> None:
        code = self.process.poll()
        self.is_ready = code is None and "readinessProbe" in self.container and self.passes("readinessProbe")
        has_ended = code is not None and self.spec["restartPolicy"] == "Never"
        status = {"podIP": self.address, "phase": ("Failed" if code else "Succeeded") if has_ended else "Running",
                  "conditions": [{"type": "Ready", "status": str(self.is_ready)}]}
        if status != self.status:
            self.status = status
            self.kubelet.plane.request("PATCH", f"{NAMESPACE}/pods/{self.name}/status", {"status": status})

    def stop(self) -> None:
        if self.process.poll() is None and "lifecycle" in self.container:
            self.run(self.container["lifecycle"]["preStop"]["exec"]["command"], "hook").wait()
        processes.end_server(self.process, signal.SIGTERM)

    def remove(self) -> None:
        processes.end_server(self.process, signal.SIGKILL)
        ip(f"link del {self.network}")
        ip(f"netns del {self.network}")


class Kubelet(contextlib.AbstractContextManager):
    def __init__(self, plane: ControlPlane, root: pathlib.Path, server: str) -> None:
        self.plane, self.root, self.server = plane, root, server
        self.hosts = root / "hosts"
        self.hosts.touch()
        self.pods: dict[str, Pod] = {}  # by uid
        self.held: set[str] = set()  # the names of pods that may not start yet
        self._started = 0
        self._ends = threading.Event()
        self._thread = threading.Thread(target=self._work)
        for zone in "abc":
            plane.call("POST", "/api/v1/nodes", {"metadata": {"name": zone, "labels": {ZONE_LABEL: f"zone-{zone}"}}})
        self._thread.start()

    def __exit__(self, *_: object) -> None:
        self._ends.set()
        self._thread.join()
        for pod in self.pods.values():
            pod.remove()

    def claim(self, name: str) -> pathlib.Path:
        return self.root / "claims" / name

    def nodes(self) -> dict[str, Pod]:
        return {pod.name: pod for pod in list(self.pods.values()) if "subdomain" in pod.spec}

    def _work(self) -> None:
        while not self._ends.is_set():
            listed = {each["metadata"]["uid"]: each for each in self.plane.call("GET", NAMESPACE + "/pods")["items"]}
            for uid in self.pods.keys() - listed.keys():
                self.pods.pop(uid).remove()
            for uid, manifest in listed.items():
                self._follow(uid, manifest)
            self._write_names()
            time.sleep(0.4)

    def _follow(self, uid: str, manifest: dict) -> None:
        metadata, pod = manifest["metadata"], self.pods.get(uid)
        path = f"{NAMESPACE}/pods/{metadata['name']}"
        if "deletionTimestamp" in metadata:
            if pod and not pod.stopper:
                pod.stopper = threading.Thread(target=pod.stop, daemon=True)
                pod.stopper.start()
            if not pod or not pod.stopper.is_alive():
                self.plane.request("DELETE", path, {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}})
        elif "nodeName" not in manifest["spec"]:
            machine = "abc"[int(metadata["labels"].get("apps.kubernetes.io/pod-index", 0)) % 3]
            self.plane.request("POST", path + "/binding", {"metadata": {"name": metadata["name"]},
                                                           "target": {"kind": "Node", "name": machine}})
        elif pod:
            pod.report()
        elif metadata["name"] not in self.held:
            self._started += 1
            self.pods[uid] = Pod(self, manifest, 1 + self._started)

    def _write_names(self) -> None:
        services = {each["metadata"]["name"] for each in self.plane.call("GET", NAMESPACE + "/services")["items"]}
        lines = f"{GATEWAY} kubernetes.default.svc.cluster.local\n" + "".join(
            f"{pod.address} {prefix}{pod.spec['subdomain']}.shop.svc.cluster.local\n"
            for pod in self.nodes().values() if pod.spec["subdomain"] in services
            for prefix in ("", pod.spec["hostname"] + "."))
        if lines != self.hosts.read_text():
            with self.hosts.open("r+") as file:  # no reader may find it empty
                file.write(lines)
                file.truncate()
