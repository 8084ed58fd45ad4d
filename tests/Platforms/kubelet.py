"""Stands in for the scheduler, the kubelet and DNS, through `kubectl proxy`.

A pod is a network namespace with a new address. It runs the manifest's command, probes and preStop hook as the manifest's
user. An image is a folder in ./images with the variables of the Dockerfile, and a mount path is replaced by its volume's
folder. Limits and seccomp are not applied. While ./pods/NAME.crash exists, the pod's container is down.
"""
import base64
import itertools
import json
import os
import re
import shlex
import ssl
import subprocess
import threading
import time
from pathlib import Path
from string import Template
from urllib.error import HTTPError
from urllib.request import Request, urlopen

DEFAULT = "/api/v1/namespaces/default"
DOCKERFILE = Path(__file__).resolve().parents[2] / "ops/docker/Dockerfile"
# The kubelet does not verify the certificate in a probe.
UNVERIFIED = ssl.create_default_context()
UNVERIFIED.check_hostname = False
UNVERIFIED.verify_mode = ssl.CERT_NONE


def api(path, method="GET", body=None):
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    request = Request(f"http://127.0.0.1:8001{path}", body and json.dumps(body).encode(), {"Content-Type": kind}, method=method)
    with urlopen(request, timeout=60) as response:
        return json.load(response)


def ready_endpoints(service):
    slices = api(f"/apis/discovery.k8s.io/v1/endpointslices?labelSelector=kubernetes.io/service-name={service}")
    return [end for item in slices["items"] for end in item["endpoints"] or [] if end["conditions"]["ready"]]


def secret(name, optional=False):
    try:
        return {key: base64.b64decode(value) for key, value in api(f"{DEFAULT}/secrets/{name}")["data"].items()}
    except HTTPError as error:
        if optional and error.code == 404:
            return {}
        raise


def image_variables(folder):
    """Returns the ENV of the Dockerfile's last stage, with the given folder in place of /app."""
    env = {"PATH": "/usr/bin:/bin", "HOME": "/", "DOTNET_ROOT": os.environ["DOTNET_ROOT"]}
    last_stage = DOCKERFILE.read_text().split("\nFROM ")[-1]
    for line in re.findall(r"^ENV (.*)", last_stage, re.MULTILINE):
        for assignment in shlex.split(line):
            name, value = assignment.split("=", 1)
            value = value.replace("/app", str(folder))
            env[name] = Template(value).substitute(env)
    return env


def shell(script):
    subprocess.run(["sh", "-ec", script], check=True)


def wait_until(condition, seconds):
    end = time.monotonic() + seconds
    while not condition() and time.monotonic() < end:
        time.sleep(0.2)


class Pod(threading.Thread):
    def __init__(self, pod, number):
        super().__init__(name=pod["metadata"]["name"], daemon=True)
        self.metadata, self.spec, self.container = pod["metadata"], pod["spec"], pod["spec"]["containers"][0]
        self.path, self.network, self.address = f"{DEFAULT}/pods/{self.name}", f"pod{number}", f"192.0.2.{number}"
        self.mounts = {mount["mountPath"]: self.volume(mount["name"]) for mount in self.container["volumeMounts"]}

    def run(self):
        api(f"{self.path}/binding", "POST", {"metadata": {"name": self.name}, "target": {"name": "machine"}})
        self.create_sandbox()
        while not self.is_deleted():
            self.report(False)
            wait_until(lambda: not self.must_crash(), 600)
            process = self.execute(self.container["command"] + self.container["args"], "log", "a")
            self.supervise(process)
            if self.is_deleted():
                self.terminate(process)
            process.kill()
            print(f"   {self.name} exited with {process.wait()}")
        shell(f"ip link delete {self.network}; ip netns delete {self.network}")
        api(self.path, "DELETE", {"gracePeriodSeconds": 0})

    def is_deleted(self):
        return "deletionTimestamp" in self.metadata

    def must_crash(self):
        return os.path.exists(f"pods/{self.name}.crash")

    def volume(self, name):
        volume = next(volume for volume in self.spec["volumes"] if volume["name"] == name)
        claim = volume.get("persistentVolumeClaim")
        owner = api(f"{DEFAULT}/persistentvolumeclaims/{claim['claimName']}")["metadata"] if claim else self.metadata
        folder = Path("volumes", owner["uid"] + name).absolute()
        shell(f"install -d -m 2770 -g {self.spec['securityContext']['fsGroup']} {folder}")
        if source := volume.get("secret"):
            for key, content in secret(source["secretName"], source.get("optional")).items():
                (folder / f"{key}.new").write_bytes(content)
                (folder / f"{key}.new").replace(folder / key)
        return str(folder)

    def update_secrets(self):
        for volume in self.spec["volumes"]:
            if "secret" in volume:
                self.volume(volume["name"])

    def mounted(self, text):
        return re.sub("|".join(self.mounts), lambda path: self.mounts[path[0]], text)

    def environment(self):
        image = Path("images", self.container["image"].split(":")[1]).absolute()
        env = image_variables(image)
        for source in self.container.get("envFrom", []):
            env |= {key: self.mounted(value.decode()) for key, value in secret(**source["secretRef"]).items()}
        for variable in self.container["env"]:
            match variable.get("valueFrom"):
                case {"secretKeyRef": source}:
                    value = secret(source["name"])[source["key"]].decode()
                case {"fieldRef": source}:
                    value = self.metadata[source["fieldPath"].removeprefix("metadata.")]
                case _:
                    value = re.sub(r"\$\((\w+)\)", lambda name: env[name[1]], variable["value"])
            env[variable["name"]] = value
        return env

    def create_sandbox(self):
        net, security = self.network, self.spec["securityContext"]
        shell(f"""ip netns add {net}
            ip link add {net} up master br0 type veth peer name eth0 netns {net}
            ip -n {net} address add {self.address}/24 dev eth0
            ip -n {net} link set eth0 up
            ip -n {net} link set lo up""")
        variables = shlex.join(f"{name}={value}" for name, value in self.environment().items())
        Path(f"pods/{self.name}.exec").write_text(
            f"exec nsenter --net=/run/netns/{net} setpriv --reuid={security['runAsUser']} --regid={security['fsGroup']} "
            f'--clear-groups --no-new-privs env -i {variables} "$@"')

    def execute(self, command, log, mode):
        with open(f"pods/{self.name}.{log}", mode) as output:
            return subprocess.Popen(["sh", f"pods/{self.name}.exec", *map(self.mounted, command)], stdout=output, stderr=output)

    def passes(self, kind):
        if not (probe := self.container.get(kind)):
            return True
        port = next(port["containerPort"] for port in self.container["ports"] if port["name"] == probe["httpGet"]["port"])
        url = f"{probe['httpGet']['scheme'].lower()}://{self.address}:{port}{probe['httpGet']['path']}"
        try:
            with urlopen(url, timeout=probe["timeoutSeconds"], context=UNVERIFIED):
                return True
        except OSError:
            return False

    def supervise(self, process):
        """All probes run together and decide readiness, so a broken one halts the test."""
        readiness, is_ready, misses = self.container["readinessProbe"], False, 0
        while not self.is_deleted() and not self.must_crash() and process.poll() is None:
            self.update_secrets()
            misses = 0 if all(map(self.passes, ["startupProbe", "livenessProbe", "readinessProbe"])) else misses + 1
            if misses == (readiness["failureThreshold"] if is_ready else 0):
                is_ready = not is_ready
                self.report(is_ready)
            wait_until(self.is_deleted, readiness["periodSeconds"])

    def terminate(self, process):
        end = time.monotonic() + self.metadata["deletionGracePeriodSeconds"]
        hook = self.execute(self.container["lifecycle"]["preStop"]["exec"]["command"], "hook", "w")
        wait_until(lambda: hook.poll() is not None or process.poll() is not None, end - time.monotonic())
        hook.kill()
        print(f"   {self.name} hook exited with {hook.wait()}: {Path(f'pods/{self.name}.hook').read_text().strip()}")
        process.terminate()
        wait_until(lambda: process.poll() is not None, max(2, end - time.monotonic()))

    def report(self, is_ready):
        now = time.strftime("%FT%TZ", time.gmtime())
        api(f"{self.path}/status", "PATCH", {"status": {
            "phase": "Running",
            "podIP": self.address,
            "podIPs": [{"ip": self.address}],
            "conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}],
            "containerStatuses": [{"name": self.container["name"], "ready": is_ready, "state": {"running": {}}}],
        }})


def main():
    os.mkdir("pods")
    api("/api/v1/nodes", "POST", {"metadata": {"name": "machine"}})
    pods, numbers = {}, itertools.count(10)
    hosts, own_names = os.open("hosts", os.O_WRONLY), Path("hosts").read_text()
    while True:
        for pod in api(f"{DEFAULT}/pods")["items"]:
            if (uid := pod["metadata"]["uid"]) not in pods:
                pods[uid] = Pod(pod, next(numbers))
                pods[uid].start()
            pods[uid].metadata = pod["metadata"]
        names = "".join(f"{end['addresses'][0]} {end['hostname']}.dynamo.default.svc\n" for end in ready_endpoints("dynamo"))
        # In place and in one write, because the file is mounted and being read.
        os.pwrite(hosts, (own_names + names).ljust(2000).encode(), 0)
        time.sleep(0.5)


if __name__ == "__main__":
    main()
