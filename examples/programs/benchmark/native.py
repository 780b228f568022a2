"""Runs the servers of the examples on real Linux, on loopback, and measures what the work of a run costs there."""

import base64
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import cpu

EXAMPLES = Path(__file__).resolve().parents[1]
NET = "127.83.0"
NOBODY = 65534

# The number of nodes, what prepares a node, and what starts it. The options are those of the examples.
SERVERS = {
    "redis": (1, "", "redis-server --bind $IP --protected-mode no --appendonly yes --appendfsync always"),
    "postgresql": (
        1,
        """initdb -D pg -U user --auth trust --no-sync --wal-segsize 1 --locale C
        echo 'host all all 127.0.0.0/8 trust' >>pg/pg_hba.conf
        echo 'create table t (k text primary key, v text)' | postgres --single -D pg postgres""",
        "postgres -D pg -h $IP -k '' -c shared_buffers=8MB -c recovery_init_sync_method=syncfs",
    ),
    "etcd": (
        3,
        "",
        "etcd --name n$ID --snapshot-count 100"
        " --initial-cluster n1=http://$NET.1:2380,n2=http://$NET.2:2380,n3=http://$NET.3:2380"
        " --listen-peer-urls http://$IP:2380 --initial-advertise-peer-urls http://$IP:2380"
        " --listen-client-urls http://$IP:2379 --advertise-client-urls http://$IP:2379",
    ),
    "zookeeper": (
        3,
        """echo $ID >myid
        printf '%s\\n' tickTime=200 initLimit=10 syncLimit=5 dataDir=$PWD snapCount=100 admin.enableServer=false >cfg
        for id in 1 2 3; do echo "server.$id=$NET.$id:2888:3888;$NET.$id:2181"; done >>cfg""",
        "java -Xmx256m -XX:TieredStopAtLevel=1 org.apache.zookeeper.server.quorum.QuorumPeerMain $PWD/cfg",
    ),
}

# Takes whether to write. It raises OSError unless the node has answered.
Ask = Callable[[bool], None]


def require(has_answered: bool) -> None:
    if not has_answered:
        raise OSError("the server has not answered")


def ask_redis(stack: contextlib.ExitStack) -> Ask:
    connection = stack.enter_context(socket.create_connection((f"{NET}.1", 6379), 5))

    def ask(writes: bool) -> None:
        connection.sendall(b"SET a 1\r\n" if writes else b"GET a\r\n")
        require(connection.recv(100)[:1] in (b"+", b"$"))

    return ask


def ask_postgresql(stack: contextlib.ExitStack) -> Ask:
    connection = stack.enter_context(socket.create_connection((f"{NET}.1", 5432), 5))
    answers = stack.enter_context(connection.makefile("rb"))

    def exchange(kind: bytes, body: bytes) -> None:
        connection.sendall(kind + (len(body) + 4).to_bytes(4, "big") + body)
        while kind != b"Z":
            kind = answers.read(1)
            require(kind not in (b"", b"E"))
            answers.read(int.from_bytes(answers.read(4), "big") - 4)

    exchange(b"", b"\0\3\0\0user\0user\0database\0postgres\0\0")
    read = b"select v from t where k = 'a'"
    append = b"insert into t values ('a', '1') on conflict (k) do update set v = t.v || ' 1'"
    transaction = b"begin isolation level serializable; %b; %b; commit\0"
    return lambda writes: exchange(b"Q", transaction % (read, append if writes else read))


def ask_etcd(stack: contextlib.ExitStack) -> Ask:
    connection = stack.enter_context(contextlib.closing(http.client.HTTPConnection(f"{NET}.1", 2379, 10)))

    def ask(writes: bool) -> None:
        body = dict.fromkeys(["key", "value"] if writes else ["key"], base64.b64encode(b"a").decode())
        connection.request("POST", "/v3/kv/put" if writes else "/v3/kv/range", json.dumps(body))
        require(b'"header"' in connection.getresponse().read())

    return ask


def ask_zookeeper(stack: contextlib.ExitStack) -> Ask:
    command = [sys.executable, "-I", "-S", str(EXAMPLES / "zookeeper/client.py")]
    client = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

    def ask(writes: bool) -> None:
        assert client.stdout
        operation = {"type": "write" if writes else "read", "key": "a", "value": "1", "ip": f"{NET}.1"}
        # The client connects again by itself, and a new one for each attempt would add to the time.
        for _ in range(100):
            print(json.dumps(operation), file=client.stdin, flush=True)
            if "answer" in json.loads(client.stdout.readline()):
                return
            time.sleep(0.3)
        sys.exit("zookeeper does not answer")

    return ask


CLIENTS = {"redis": ask_redis, "postgresql": ask_postgresql, "etcd": ask_etcd, "zookeeper": ask_zookeeper}


@contextlib.contextmanager
def connected(name: str) -> Iterator[Ask]:
    """Waits until the first node takes a write."""
    for _ in range(100):
        time.sleep(0.3)
        with contextlib.ExitStack() as stack:
            try:
                ask = CLIENTS[name](stack)
                ask(True)
            except OSError:
                continue
            yield ask
            return
    sys.exit(f"{name} does not answer at {NET}.1")


def start(name: str, node: int, script: str, work: Path) -> subprocess.Popen[bytes]:
    packages, folder = EXAMPLES / name / "packages", work / str(node)
    folder.mkdir(exist_ok=True)
    # PostgreSQL refuses to run as root.
    user = os.getuid() or NOBODY
    for path in work, folder:
        os.chown(path, user, -1)
    variables = {
        "PATH": f"{packages}/usr/bin:{packages}/usr/lib/postgresql/15/bin:/usr/local/bin:/usr/bin:/bin",
        "LD_LIBRARY_PATH": f"{packages}/usr/lib/x86_64-linux-gnu",
        "CLASSPATH": f"{packages}/jars/*",
    } | {"NET": NET, "ID": str(node), "IP": f"{NET}.{node}"}
    with (folder / "log").open("a") as log:
        return subprocess.Popen(["sh", "-ec", script], cwd=folder, env=variables, user=user, stdout=log, stderr=log)


def kill(server: subprocess.Popen[bytes]) -> None:
    server.send_signal(signal.SIGSTOP)
    workers = cpu.children(server.pid)
    server.kill()
    server.wait()
    for pid in workers:
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


def measure(name: str, restarts: int, answers: int, seconds: float) -> float:
    """The CPU-seconds of a running cluster for so many kills with restarts, operations and real seconds."""
    count, install, command = SERVERS[name]
    servers: dict[int, subprocess.Popen[bytes]] = {}
    with tempfile.TemporaryDirectory() as work:
        try:
            for node in range(1, count + 1):
                servers[node] = start(name, node, f"{install}\nexec {command}", Path(work))
            with connected(name):
                time.sleep(2)
            before, end = cpu.seconds_below(os.getpid()), time.monotonic() + seconds
            for _ in range(restarts):
                kill(servers.pop(1))
                servers[1] = start(name, 1, f"exec {command}", Path(work))
                with connected(name) as ask:
                    for number in range(1, answers // restarts):
                        ask(number % 2 == 0)
            time.sleep(max(0, end - time.monotonic()))
            return cpu.seconds_below(os.getpid()) - before
        finally:
            for server in servers.values():
                kill(server)
