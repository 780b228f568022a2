"""Servers on asyncio."""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

HERE = Path(__file__).parent
RESTART = {"restart": [1]}
WALL_CLOCK_BACK = {"wall_clock_back": {"node": 1, "by": "5s"}}


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def simulate(program, *arguments, timeline=(), command=("run", "--trace"), **fields):
    """The exit code and the output. The actions are 200 ms apart."""
    events = [{"at": f"{200 * number}ms", "do": action} for number, action in enumerate(timeline, 1)]
    scenario = {"name": "test", "claim": "It runs.", "duration": "1200ms", "cluster": {"nodes": 3}, "timeline": events}
    Path("test.json").write_text(json.dumps(scenario | {"liveness": {"within": "1s"}} | fields))
    system = shlex.join(map(str, [sys.executable, HERE / "servers" / program, *arguments]))
    words = [os.environ["SEAWORTHY"], "--system", system, *command, "test.json"]
    result = subprocess.run(words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return result.returncode, " ".join(result.stdout.split())


def test_randomness_time_and_the_order_of_sets_depend_only_on_the_seed():
    def seen(seed):
        _, output = simulate("hosts.py", "repeats", timeline=[{"kill": [1]}, RESTART], command=("run", "--trace", seed))
        return re.findall(r"seen \((.*?)], (.*?)], .*?\) \((.*?)\) (.*?>)", output)

    first, second = seen("--seed=1")
    assert seen("--seed=1") == [first, second]
    assert all(one != other for one, other in zip(first, second, strict=True))
    assert not set(first[2].split(", ")) & set(second[2].split(", "))


@pytest.mark.parametrize(
    ("program", "timeline", "code", "pattern"),
    [
        ("identity", [{"crash": [1]}, RESTART], 0, r"0\.400.* n1 10.0.0.1 10.0.0.2 /data \['installed']"),
        ("survives", [{"kill": [1]}, RESTART], 0, "found {'installed': 4, 'large': 10240000}"),
        ("writes", [{"fail_sync": 1}, {"fill_disk": 1}], 0, "Input/output error.*No space left on device"),
        ("sync_blocks_the_loop", [], 0, "waited True.*waited False"),
        ("graceful", [{"stop": 1}, RESTART], 0, "exit code 0: stopping"),
        ("idle", [{"stop": 1}, RESTART], 0, "exit code 143"),
        ("watched", [], 0, " ok "),
        ("watched", [{"operate": {"command": "connect", "node": "leader"}}], 1, r'converge.*n3[^;]*\["10.0.1.0"]'),
        ("dropped_task", [], 1, r"no_panic at 0.*ValueError: it has gone wrong at hosts.py:\d+ in _fail"),
        ("held_task", [], 1, r"no_panic at 1.*ValueError: it has gone wrong at hosts.py:\d+ in _fail"),
        ("own_handler", [], 1, r"no_panic at 1.*ValueError: it has gone wrong at hosts.py:\d+ in _fail"),
        ("own_handler_of_faults", [], 0, "ignored.*Connect call failed"),
        ("broken_connection", [], 0, "never retrieved.*ConnectionRefusedError"),
        ("callback", [], 1, r"no_panic.*ZeroDivisionError: division by zero at hosts.py:\d+"),
        ("thread", [], 1, r"no_panic.*KeyError: 'key' at hosts.py:\d+"),
        ("wrong_watcher", [], 1, r"no_panic.*AttributeError: .*no_such_field.* at hosts.py:\d+"),
        ("exits", [], 1, "no_panic.*exit code 1: its last words"),
        ("segfault", [], 1, "no_panic.*SIGSEGV"),
        ("subprocess", [], 3, r"the subprocess true, at hosts.py:\d+ in subprocess"),
        ("real_file", [], 3, r"writing to \S+/outside, which is not in /data, at hosts.py:\d+"),
        ("database", [], 3, r"a file of SQLite, at hosts.py:\d+"),
        ("mapped", [], 3, r"mmap of a file, at hosts.py:\d+"),
        ("tls", [], 3, r"TLS, at hosts.py:\d+"),
        ("unix_socket", [], 3, r"a Unix socket, at hosts.py:\d+"),
    ],
)
def test_a_host(program, timeline, code, pattern, tmp_path):
    actual_code, output = simulate("hosts.py", program, tmp_path, timeline=timeline)
    assert actual_code == code and re.search(pattern, output), output[-1000:]
    assert not (tmp_path / "outside").exists()


@pytest.mark.parametrize(
    ("program", "pattern"),
    [
        ("refusing", r"has failed: Refused: not now.*operations ok 0, failed [1-9]\d*, unknown 0"),
        ("timing_out", r"the write at n\d has failed: TimeoutError.*operations ok 0, failed \d+, unknown [1-9]"),
        ("mistaken", r"AttributeError: .*no_such_field.* at hosts.py:\d+ in perform"),
    ],
)
def test_the_outcome_of_an_operation(program, pattern):
    _, output = simulate("hosts.py", program, workload={})
    assert re.search(pattern, output), output[-1000:]


@pytest.mark.parametrize(
    ("fault", "program", "timeline", "seeds", "pattern"),
    [
        ("short_write", "send", [], 1, "the message has 32768 bytes"),
        ("time_wait", "listen", [{"kill": [1]}, RESTART], 1, "Address already in use"),
        ("time_wait", "listen_again", [], 1, "Address already in use"),
        ("refused_datagram", "heartbeats", [], 1, "ConnectionRefusedError"),
        ("keep_alive_probes", "keep_alive", [{"crash": [1]}], 1, "the dead peer is not noticed"),
        ("late_timers", "lease", [{"pause": 1}, {"resume": 1}], 6, "it serves after its lease"),
        ("range_sync", "ranges", [{"crash": [1]}, RESTART], 6, "a page is lost"),
    ],
)
def test_a_host_fault_reveals_a_mistake_and_spares_the_idiom(fault, program, timeline, seeds, pattern):
    def sweep(argument, faults):
        command = "sweep", f"--seeds={seeds}", "--max-failures=1"
        fields = {"duration": "30s", "cluster": {"nodes": 2}, "liveness": {"check": False}, "host_faults": faults}
        return simulate("faults.py", program, argument, timeline=timeline, command=command, **fields)

    code, output = sweep("mistake", [fault])
    assert code == 1 and pattern in output, output
    for code, output in sweep("idiom", [fault]), sweep("mistake", []):
        assert code == 0, output


@pytest.mark.parametrize(
    ("arguments", "timeline", "code", "pattern"),
    [
        ("clocks", [WALL_CLOCK_BACK], 0, r"monotonic 0\.30, wall -4\.70"),
        ("clocks", [WALL_CLOCK_BACK, {"kill": [1]}, RESTART], 0, "starts at 00:00:00.*starts at 23:59:55"),
        ("join", [], 1, "no_panic.*it cannot join"),
        ("join supervised", [], 0, "it cannot join.*it has joined"),
        ("join supervised mistake", [], 1, "no_panic.*ConnectionRefusedError"),
        ("disk", [{"wipe": 1}], 2, "survives_lost_disk"),
        ("disk loses_disks", [{"wipe": 1}], 0, r"0\.200.*it finds \['installed']"),
    ],
)
def test_clocks_and_declarations(arguments, timeline, code, pattern):
    fields = {"timeline": timeline, "cluster": {"nodes": 2}, "duration": "5s"}
    actual_code, output = simulate("faults.py", *arguments.split(), **fields)
    assert actual_code == code and re.search(pattern, output), output[-1000:]


def test_a_server_can_be_a_single_node():
    code, output = simulate("faults.py", "disk", "alone", cluster={"nodes": 1})
    assert code == 0, output


def test_a_preloaded_module_draws_other_numbers_on_each_host(tmp_path):
    Path("library.py").write_text("import random\nprint('imported')\ngenerator = random.Random()")
    Path("node.py").write_text(
        "import library\nfrom seaworthy_sim.aio import serve\n"
        "async def start(host): host.fact('the number', library.generator.random())\n"
        "serve(start, name='preloads', clients=False, preload=['library'])"
    )
    code, output = simulate(tmp_path / "node.py")
    assert code == 1 and "VIOLATION facts_agree" in output and "imported" not in output, output


def test_the_starter_loses_a_write_until_it_syncs(tmp_path):
    starter = shutil.copytree(HERE.parent / "starter/server", tmp_path / "my store's folder")

    def sweep():
        timeline, command = [{"crash": ["all"]}, {"restart": ["all"]}], ("sweep", "--seeds=3", "--max-failures=1")
        return simulate(starter / "node.py", timeline=timeline, command=command, workload={}, duration="700ms")

    code, output = sweep()
    assert code == 1 and "VIOLATION linearizability" in output, output
    text = (starter / "store.py").read_text()
    (starter / "store.py").write_text(text.replace("journal.flush()", "journal.flush(); os.fsync(self.journal)"))
    code, output = sweep()
    assert code == 0 and "ok: 3 runs" in output, output


def simulate_workloads(mistake: str, *command: str) -> tuple[int, str]:
    scenario = json.loads((HERE / "../../conformance/workloads.json").read_text())
    actions = [event["do"] for event in scenario.pop("timeline")]
    return simulate("workloads.py", mistake, timeline=actions, command=command, **scenario)


def test_a_correct_server_passes_all_workloads_while_its_members_change() -> None:
    code, output = simulate_workloads("none", "run", "--trace")
    assert code == 0, output
    joining = r"not yet.*add n4 beside \[1, 2, 3].*n4 starts among \[1, 2, 3, 4], joins: True.*promote n4"
    assert re.search(rf"n1 starts among \[1, 2, 3], joins: False.*{joining}.*remove n2 beside \[1, 3, 4]", output)


@pytest.mark.parametrize(
    ("mistake", "pattern"),
    [
        ("skip", "log"),
        ("node", '"the log is short".*it has 3 entries'),
        ("client", '"a client is patient"'),
    ],
)
def test_a_mistake_is_found_by_its_workload_or_assertion(mistake: str, pattern: str) -> None:
    code, output = simulate_workloads(mistake, "sweep", "--seeds=8", "--max-failures=1")
    assert code == 1 and re.search(f"VIOLATION {pattern}", output), output
