"""Assigns perf's samples to the stages of a node. A sample may be in two stages, such as a lock within an actor's turn."""
import re
from collections import Counter
from collections.abc import Callable, Iterator
from typing import NamedTuple


class Sample(NamedTuple):
    pid: int
    thread: str
    frames: str  # One per line, innermost first.


Test = Callable[[Sample], bool]


class Stage(NamedTuple):
    name: str
    threads: int  # How many can share the stage's work.
    test: Test


def parse(text: str) -> Iterator[Sample]:
    for block in text.split("\n\n"):
        if head := re.match(r"\s*(.*?) +(\d+) *\n", block):
            yield Sample(int(head[2]), head[1], block[head.end():] + "\n")


def calls(pattern: str) -> Test:
    search = re.compile(pattern).search
    return lambda sample: search(sample.frames) is not None


in_turn = calls(r"Mailbox::|ActorCell::(Invoke|ReceiveMessage)")
in_burst = calls(r"Remoting\.Burst")
in_reader = calls(r"ReplicaReader::|RecordReads::|DamagedRecords::Try")
in_trees = calls(r"TreeKeeper::(TakeCommits|Apply)|Forests?::(Try)?Apply|HashTree::(Apply|Toggle|Add)")
in_coordinator = calls(r"Coordinator\.(?!CoordinatorRout|PendingAsks\+)")
in_proxy = calls(r"Client\.Proxy\.")
in_cached_read = calls(r"RecordReads::")
in_frame_writer = calls(r"FrameWriter(::|\+<)(Send|System)|EpollStream\S*WriteAsync")


def sends(sample: Sample) -> bool:
    return in_frame_writer(sample) or ("__send " in sample.frames and in_burst(sample))


def receives(sample: Sample) -> bool:
    return sample.thread == "sockets" and not in_turn(sample) and not sends(sample)


def is_apart(sample: Sample) -> bool:
    """Work that does not grow with the requests, and flushes and compactions, which come in bursts."""
    if sample.thread.startswith("dynamo-store"):
        return not in_reader(sample) and not in_trees(sample)
    return (sample.thread.startswith((".NET Tiered", "dynamo-gossip", "scheduler", "rocksdb:"))
            or "libclrjit" in sample.frames or "Prometheus" in sample.frames)


def runtime_addresses(sample: Sample) -> list[str]:
    """The addresses of the runtime's innermost frames, unless those are the ones that began the thread."""
    frames = re.search(r"(?m)^(?:.*libcoreclr.*\n)+(?!.*(?:start_thread|libhostpolicy))", sample.frames)
    if not frames or re.search(r"\.(?:map|dll)\)|memfd:", sample.frames[:frames.start()]):
        return []
    return re.findall(r"(?m)^\s*(\w+)", frames[0])


def collector_test(collecting: list[Sample]) -> Test:
    """The runtime has no symbols, so the collector is known by the addresses in a program that only collects."""
    counts = Counter(address for sample in collecting for address in set(runtime_addresses(sample)))
    addresses = {address for address, count in counts.items() if count > 0.4 * len(collecting)}

    def collects(sample: Sample) -> bool:
        if sample.thread.startswith(".NET BGC"):
            return False
        return sample.thread.startswith(".NET Server GC") or not addresses.isdisjoint(runtime_addresses(sample))
    return collects


def stages_of(cpus: int, spreads: bool, writes: bool) -> list[Stage]:
    """
    The widths follow the defaults in docs/operate/sizing.md.
    spreads: the build sends work to further threads as its backlog grows, which releases before 0.11.0 do not.
    """
    coordinators = min(max(cpus // 4, 1), 8)
    readers = max(4, 2 * coordinators) if spreads else 4
    # These leave the remote dispatcher. A sample counts in the first that matches.
    own: list[Stage] = []
    if coordinators > 1:
        own.append(Stage("coordinators", (coordinators + 3) // 4 if spreads and writes else coordinators, in_coordinator))
    if coordinators > 1 and spreads:
        own += [Stage("HTTP's proxy", 1, in_proxy), Stage("cached reads", readers, in_cached_read)]

    def turn_of(stage: Stage | None) -> Test:
        def test(sample: Sample) -> bool:
            found = next((other for other in own if other.test(sample)), None)
            return in_turn(sample) and found is stage and (stage is not None or in_burst(sample))
        return test

    return [
        Stage("store writer", 1, lambda sample: sample.thread.startswith("store writer")),
        Stage("remote dispatcher", 1, turn_of(None)),
        *(stage._replace(test=turn_of(stage)) for stage in own),
        Stage("readers", readers, lambda sample: sample.thread.startswith("dynamo-store") and in_reader(sample)),
        # One connection to each of the two peers.
        Stage("socket reads, decoding", 2, receives),
        Stage("socket sends", 2, sends),
        Stage("hash trees", 1, in_trees),
        Stage("record cache's locks", 16 if spreads else 1, calls(r"RecordCache(Shard)?::")),
        Stage("admission's lock", 1, calls(r"NodeAdmission")),
        Stage("scheduler's lock", 1, calls(r"TicklessScheduler::(Schedule|InternalSchedule)")),
        Stage("memory budget's lock", 1, calls(r"InFlightBudget")),
    ]


def report(samples: list[Sample], total_us: float, stages: list[Stage], collects: Test) -> None:
    """Divides a node's measured CPU time per request among the stages, and computes the ceiling from the longest."""
    if not samples:
        print("    perf took no samples")
        return
    each = total_us / len(samples)
    counted = [sample for sample in samples if not is_apart(sample)]
    work = [sample for sample in counted if not collects(sample)]
    pause = (len(counted) - len(work)) * each
    print(f"    {'all work':34}{len(counted) * each:7.2f}  ({len(counted)} samples)")
    print(f"    {'garbage collection, stops all':34}{pause:7.2f}")
    serial = []
    for stage in stages:
        us = sum(map(stage.test, work)) * each
        serial.append((us / stage.threads + pause, stage.name))
        if us >= 0.05:
            print(f"    {stage.name:34}{us:7.2f}" + (f"  on {stage.threads} threads" if stage.threads > 1 else ""))
    us, name = max(serial)
    if us > 0:
        print(f"    computed ceiling: {1e6 / us:,.0f} a second, by: {name}")
