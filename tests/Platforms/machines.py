#!/usr/bin/env python3
"""
Runs three machines of two nodes each, as ops/systemd/dynamo-host@.service starts them, and loses one machine under load.
No acknowledged write may be lost, and the other machines must go on taking writes. A machine is a network namespace, and
this script stands in for systemd. Needs root and iproute2. DYNAMO_PROGRAMS names the published programs.
"""
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple
from urllib.request import ProxyHandler, Request, build_opener

SYSTEMD = Path(__file__).resolve().parents[2] / "ops/systemd"
MACHINES = {"m1": "192.0.2.11", "m2": "192.0.2.12", "m3": "192.0.2.13"}
INSTANCES = ("01", "02")
LOST = "m3"
PUTS_PER_STEP = 1000
WRITERS_PER_NODE = 3


class Node(NamedTuple):
    machine: str
    url: str
    folder: Path
    process: subprocess.Popen


def run(command: str) -> None:
    subprocess.run(command.split(), check=True)


def wait_until(condition: Callable[[], bool], what: str) -> None:
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"not within five minutes: {what}")
        time.sleep(0.2)


def send(node: Node, method: str, path: str, body: bytes | None = None) -> bytes | None:
    """Returns None unless the status is 200."""
    try:
        with build_opener(ProxyHandler({})).open(Request(node.url + path, body, method=method), timeout=10) as response:
            return response.read()
    except OSError:
        return None


def make_network() -> None:
    run("mount -t tmpfs none /run")
    run("mount -t tmpfs none /dev/shm")
    run("ip link set lo up")
    run("ip link add br0 address 02:00:00:00:00:01 up type bridge")
    run("ip address add 192.0.2.1/24 dev br0")
    for machine, address in MACHINES.items():
        run(f"ip netns add {machine}")
        run(f"ip link add {machine} up master br0 type veth peer name eth0 netns {machine}")
        run(f"ip -n {machine} address add {address}/24 dev eth0")
        run(f"ip -n {machine} link set eth0 up")
        run(f"ip -n {machine} link set lo up")


def start_node(programs: Path, work: Path, machine: str, instance: str) -> Node:
    folder = work / machine / instance
    folder.mkdir(parents=True)
    settings = work / machine / "machine.conf"
    settings.write_text(f"""
        akka.remote.dot-netty.tcp.hostname = "{MACHINES[machine]}"
        dynamo.network.trusted = on
        dynamo.http.hostname = "{MACHINES[machine]}"
        dynamo.cluster.founders = {json.dumps([f"{name}-{i}" for name in MACHINES for i in INSTANCES])}
        dynamo.cluster.seeds = {json.dumps([f"{address}:7101" for address in MACHINES.values()])}
        """)
    config = folder / "instance.conf"
    config.write_text((SYSTEMD / "instance.conf").read_text().replace("/etc/dynamo/machine.conf", str(settings)))
    unit = (SYSTEMD / "dynamo-host@.service").read_text().replace("%l", machine).replace("%i", instance)
    lines = [line.removeprefix("Environment=") for line in unit.splitlines() if line.startswith("Environment=")]
    variables = dict(assignment.split("=", 1) for line in lines for assignment in line.split())
    with (work / f"{machine}-{instance}.log").open("w") as log:
        process = subprocess.Popen(
            ["ip", "netns", "exec", machine, f"{programs}/host/dynamo-host", "--config", str(config)],
            cwd=folder, env={**os.environ, **variables}, stdout=log, stderr=log)
    return Node(machine, f"http://{MACHINES[machine]}:{variables['DYNAMO_HTTP_PORT']}", folder, process)


class Load:
    """Puts new keys through all nodes with PW = 2, and retries none."""

    def __init__(self, nodes: list[Node]) -> None:
        self.stored: list[tuple[str, set[str]]] = []  # Each key, with the machines in its receipt.
        self.failed: list[Node] = []
        self.stopped = threading.Event()
        self.threads = [threading.Thread(target=self.write, args=(node,), daemon=True) for node in nodes * WRITERS_PER_NODE]
        for thread in self.threads:
            thread.start()

    def write(self, node: Node) -> None:
        while not self.stopped.is_set() and node.process.poll() is None:
            key = uuid.uuid4().hex
            receipt = send(node, "PUT", f"/buckets/load/keys/{key}?pw=2", key.encode())
            if receipt is None:
                self.failed.append(node)
            else:
                self.stored.append((key, {taker["node"].split("-")[0] for taker in json.loads(receipt)["took"]}))

    def await_puts(self, when: str) -> None:
        wanted = len(self.stored) + PUTS_PER_STEP
        wait_until(lambda: len(self.stored) >= wanted, f"{PUTS_PER_STEP} puts {when}")

    def stop(self) -> None:
        self.stopped.set()
        for thread in self.threads:
            thread.join()


def gauge(node: Node, name: str) -> float | None:
    lines = (send(node, "GET", "/metrics") or b"").decode().splitlines()
    return next((float(line.rsplit("}", 1)[-1].split()[0]) for line in lines if line.startswith(name + "{")), None)


def is_spread(nodes: list[Node]) -> bool:
    statuses = [send(node, "GET", "/admin/status") for node in nodes]
    return (all(send(node, "GET", "/health/ready") for node in nodes)
            and all(status and b"one zone holds" not in status for status in statuses)
            and all(gauge(node, "dynamo_members") == len(nodes) for node in nodes)
            and all(gauge(node, "dynamo_transfers_waiting") == 0 for node in nodes)
            and all(gauge(node, "dynamo_partitions_refilling") == 0 for node in nodes))


def lose_machine(nodes: list[Node]) -> None:
    # The link goes first, so that no peer gets a reset.
    run(f"ip link set {LOST} down")
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.process.wait()
        shutil.rmtree(node.folder)


def test(programs: Path, work: Path) -> bool:
    make_network()
    nodes = [start_node(programs, work, machine, instance) for machine in MACHINES for instance in INSTANCES]
    survivors = [node for node in nodes if node.machine != LOST]
    lost = [node for node in nodes if node.machine == LOST]
    subprocess.run([f"{programs}/dynamo", "admin", "init", "--contact", f"{MACHINES[LOST]}:7101", "--timeout", "2m"], check=True)
    wait_until(lambda: is_spread(nodes), "a ring that is spread over the machines")
    load = Load(nodes)
    load.await_puts("before the loss")
    lose_machine(lost)
    wait_until(lambda: all(gauge(node, "dynamo_members_unreachable") == len(lost) for node in survivors), "the detection")
    load.await_puts("after the detection")
    failed_before = sum(node in survivors for node in load.failed)
    load.await_puts("without the machine")
    load.stop()
    failed_later = sum(node in survivors for node in load.failed) - failed_before

    def is_lost(number: int, key: str) -> bool:
        # A read may time out on a busy machine.
        reads = (send(survivors[(number + i) % len(survivors)], "GET", f"/buckets/load/keys/{key}?pr=2") for i in range(3))
        return key.encode() not in reads

    with ThreadPoolExecutor(8) as pool:
        lost_puts = sum(pool.map(is_lost, range(len(load.stored)), [key for key, _ in load.stored]))
    on_one_machine = sum(len(machines) < 2 for _, machines in load.stored)
    print(f"{len(load.stored)} puts stored, {lost_puts} lost, {on_one_machine} acknowledged by one machine; at the other "
          f"machines, {failed_before} failed until shortly after the loss, and {failed_later} later")
    return lost_puts == on_one_machine == failed_later == 0


def main() -> int:
    if "DYNAMO_PROGRAMS" not in os.environ:
        sys.exit("machines.py: set DYNAMO_PROGRAMS to the folder of 'dotnet publish Dynamo.Cli'")
    if work := os.environ.get("DYNAMO_PLATFORM_WORK"):
        return 0 if test(Path(os.environ["DYNAMO_PROGRAMS"]).resolve(), Path(work)) else 1
    # The nodes end with the first process of the PID namespace.
    isolate = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
    if not shutil.which("ip") or subprocess.run([*isolate, "true"], capture_output=True, check=False).returncode:
        print("skipped: machines.py needs iproute2, and root for its namespaces", file=sys.stderr)
        return 77
    work = tempfile.mkdtemp()
    environment = {**os.environ, "DYNAMO_PLATFORM_WORK": work}
    status = subprocess.run([*isolate, sys.executable, __file__], env=environment, check=False).returncode
    if status:
        print(f"logs: {work}", file=sys.stderr)
    else:
        shutil.rmtree(work)
    return status


if __name__ == "__main__":
    sys.exit(main())
