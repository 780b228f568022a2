"""A server is blamed for its own failures, and never for a limit or a mistake of the kernel."""

import random
import re
import textwrap
from pathlib import Path

import pytest
from seaworthy_sim.kernel.content import BLOCK, Content, blocks_of

from test_servers import in_empty_folder, simulate  # noqa: F401

OK, VIOLATION, UNDECIDED, INTERNAL_ERROR = 0, 1, 3, 70
PLACE = r", at node.py:\d+ in "
QUIET_LOOP = "class Quiet(asyncio.SelectorEventLoop): call_exception_handler = print"
PROGRAM = """
import asyncio, contextlib, ctypes, io, os, signal, socket, sys, threading, time
from pathlib import Path
from seaworthy_sim.aio import serve
from seaworthy_sim.kernel import content, step, streams
libc = ctypes.CDLL(None)
def in_thread(function): (thread := threading.Thread(target=function)).start(); thread.join()
async def start(host):
    loop = asyncio.get_running_loop(); host.fact("started", True)
{}
serve(start, name="test", clients=False, min_voters=1, {})
"""


def expect(code, pattern, body, options="", **fields):
    """Runs a server that starts with these lines, and checks that it leaves the real folder as it was."""
    Path("node.py").write_text(PROGRAM.format(textwrap.indent(body, "    "), options))
    before = set(Path().iterdir())
    actual_code, output = simulate(Path("node.py").absolute(), cluster={"nodes": 1}, **fields)
    assert actual_code == code and re.search(pattern, output), output[-1500:]
    assert {path.name for path in set(Path().iterdir()) - before} <= {"test.json", "__pycache__", "seaworthy.out"}


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        ("libc.open(b'new', os.O_CREAT | os.O_WRONLY, 0o644)", "openat of /data/new"),
        ("libc.creat(b'/tmp/../data/new', 0o644)", "of /data/new"),
        ("libc.mkdir(b'//data/new', 0o755)", "of /data/new"),
        ("libc.open(b'/proc/self/cwd/old', os.O_RDONLY)", "openat of /data/old"),
        ("libc.access(b'old', os.F_OK)", "of /data/old"),
        ("libc.rename(b'old', b'new')", "of /data/old"),
        ("libc.opendir(b'.')", "openat of /data,"),
        ("libc.openat(os.open('.', os.O_RDONLY), b'old', os.O_RDONLY)", "openat of a simulated file"),
        ("libc.fsync(os.open('old', os.O_RDWR))", "fsync of a simulated file"),
        ("libc.sync()", "sync, by code in C"),
        ("libc.creat(REAL + b'/new', 0o644)", r"writing to \S+/new, which is not in /data"),
        ("in_thread(lambda: libc.creat(b'new', 0o644))", "of /data/new"),
        ("signal.signal(signal.SIGSYS, signal.SIG_IGN); libc.creat(b'new', 0o644)", "of /data/new"),
        ("signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals()); libc.creat(b'new', 0)", "of /data/new"),
        ("libc.system(b'touch new')", "a subprocess"),
        ("libc.socket(socket.AF_INET, socket.SOCK_STREAM, 0)", "a socket of code in C"),
        ("import _io; _io.FileIO('old')", "openat of /data/old"),
        ("import posix; posix.stat('old')", "of /data/old"),
        ("import ssl; ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).load_verify_locations('old')", "openat of /data/old"),
        ("import sqlite3; sqlite3.connect(':memory:').execute(\"attach 'new' as other\")", "of /data"),
        ("Path('plugin.py').touch(); sys.path.append('/data'); import plugin", "openat of /data/plugin.py"),
        ("os.stat('data/old', dir_fd=os.open('/', os.O_RDONLY))", "of /data/old"),
        ("open(REAL + b'/link/old')", "openat of /data/old"),
    ],
)
def test_no_call_reaches_a_real_data_folder(body, cause, tmp_path):
    Path("link").symlink_to("/data")
    expect(UNDECIDED, f"{cause}.*{PLACE}", f"REAL = {bytes(tmp_path)}; Path('old').write_text('text')\n{body}")


def test_a_call_in_a_thread_of_c_is_undecided():
    body = "thread = ctypes.c_ulong(); name = b'new'\n"
    body += "libc.pthread_create(ctypes.byref(thread), None, libc.unlink, name); libc.pthread_join(thread, None)"
    expect(UNDECIDED, "a thread that code in C has started", body)


def test_harmless_calls_get_true_answers(tmp_path):
    body = f"""
import multiprocessing, tempfile
Path('old').write_text('text')
assert all(Path(path).read_text() == 'text' for path in ['//data/old', '/tmp/../data/old', '../data/./old'])
assert os.path.exists('/data/../dev/null') and libc.access(b'../dev/null', 0) == 0 and libc.access(b'missing', 0) == -1
sys.path[:0] = ['', os.getcwd()]; import colorsys
multiprocessing.get_context('fork').Lock(); assert tempfile.gettempdir() == '/data'
os.chdir({str(tmp_path)!r}); assert libc.access(b'node.py', os.F_OK) == 0
print('all true')"""
    expect(OK, "all true", body)


@pytest.mark.parametrize(
    ("module", "code", "pattern"),
    [
        ("file = open('journal', 'a')", 2, "cannot be in `preload`.*writing to /data/journal on import, at early.py:1"),
        ("import os; exists = os.path.exists('journal')", UNDECIDED, "reading /data/journal on import.*early.py:1"),
    ],
)
def test_a_preloaded_module_cannot_use_the_disk(module, code, pattern):
    Path("early.py").write_text(module)
    timeline = [{"kill": [1]}, {"restart": [1]}]
    expect(code, pattern, "Path('journal').touch()", "preload=['early']", timeline=timeline)


def test_only_allocated_blocks_fill_the_disk():
    body = """
fd = os.open('sparse', os.O_RDWR | os.O_CREAT)
print('found', os.fstat(fd).st_blocks, os.pread(fd, 2, 1 << 40))
os.pwrite(fd, b'x', 1 << 40); os.ftruncate(fd, 1 << 41)
other = os.open('reserved', os.O_RDWR | os.O_CREAT | os.O_TRUNC)
os.posix_fallocate(other, 1 << 40, (1 << 40) - 8192)
print('wrote', os.pwrite(other, bytes(8192), 100), os.pwrite(other, bytes(8192), 1 << 40))
try: os.pwrite(fd, b'x', 0)
except OSError as error: print(error)"""
    pattern = r"found 0 b''.*wrote 3996 8192.*No space left.*found 8 b'x\\x00'"
    expect(OK, pattern, body, "disk_size=1 << 40", timeline=[{"kill": [1]}, {"restart": [1]}])


def test_the_content_of_a_file_agrees_with_an_array_and_a_set_of_blocks():
    choices, content, data, blocks = random.Random(1), Content(), bytearray(), set()
    for _ in range(3000):
        offset, size = (choices.randrange(limit) * BLOCK + choices.choice([0, 0, 1, 4095]) for limit in (20, 3))
        kind, touched = choices.randrange(5), blocks_of(offset, size + 1)
        assert content.unallocated(touched) == len(set(touched) - blocks)
        if kind == 0:
            content.resize(offset)
            data, blocks = data[:offset].ljust(offset, b"\0"), {each for each in blocks if each * BLOCK < offset}
            continue
        data, blocks = data.ljust(offset + size + 1, b"\0"), blocks | set(touched)
        if kind == 1:
            content.resize(len(data))
            content.allocate(touched)
        else:
            data[offset : offset + size + 1] = part = choices.randbytes(size + 1)
            content.write(offset, part)
        assert (content.read(0, 1 << 20), content.allocated_blocks) == (data, len(blocks))
    content.resize(0)
    assert content.written_bytes == content.allocated_blocks == 0


@pytest.mark.parametrize(
    "body",
    [
        "content.Content.write = None; Path('file').write_text('text')",
        "content.Content.resize = None; os.truncate(os.open('file', os.O_RDWR | os.O_CREAT), 1)",
        "del streams.StreamEndpoint.send; socket.socketpair()[0].send(b'x')",
        "del streams.StreamEndpoint.listen; await asyncio.start_server(print, port=1)",
        "del step.handlers['synced']; in_thread(os.sync)",
        "del step.ahead; time.time()",
    ],
)
def test_a_mistake_in_the_kernel_is_an_internal_error_that_the_server_cannot_catch(body):
    body = f"with contextlib.suppress(Exception):\n    {body}"
    expect(INTERNAL_ERROR, r"Error.* at seaworthy_sim/kernel/\w+.py:\d+ in .* at node.py:\d+", body)


@pytest.mark.parametrize(
    ("body", "pattern"),
    [
        ("os.write(os.open('file', os.O_RDWR | os.O_CREAT), 'text')", "TypeError"),
        ("threading.Lock().release()", "RuntimeError"),
        ("host.watch_value({}.popitem)", "KeyError"),
        ("host.fact('key', float('nan'))", "ValueError"),
        ("signal.signal(signal.SIGUSR1, lambda *_: {}[0]); os.kill(os.getpid(), signal.SIGUSR1)", "KeyError"),
        ("loop.set_exception_handler(lambda *_: None); loop.call_soon(lambda: 1 / 0)", "ZeroDivisionError"),
        ("loop.default_exception_handler = print; loop.call_soon(lambda: 1 / 0)", "ZeroDivisionError"),
        (f"{QUIET_LOOP}\nin_thread(lambda: ((own := Quiet()).call_soon(lambda: 1 / 0), own.run_forever()))", "Zero"),
        ("loop.call_exception_handler = print; loop.call_soon(lambda: 1 / 0)", "ZeroDivisionError"),
        ("loop.call_exception_handler = print; loop.create_task(asyncio.to_thread(int, 'x'))", "ValueError"),
        ("threading.excepthook = lambda _: None; in_thread(lambda: 1 / 0)", "ZeroDivisionError"),
        ("sys.excepthook = lambda *_: os._exit(0); 1 / 0", "ZeroDivisionError"),
        ("import logging; logging.disable(); loop.call_soon(lambda: 1 / 0)", "ZeroDivisionError"),
        ("class Odd(Exception): __str__ = None\ndef fail(): raise Odd\nin_thread(fail)", "Odd"),
    ],
)
def test_an_exception_of_the_server_is_its_violation_whatever_its_hooks(body, pattern):
    expect(VIOLATION, f"no_panic.*{pattern}", body)


@pytest.mark.parametrize(
    ("body", "cause"),
    [
        ("while True: print('x' * 1000)", r"1 MiB of log \(raise SEAWORTHY_MAX_LOG_MIB\)"),
        ("while True: print('x' * 1000, end='')", r"1 MiB of log \(raise SEAWORTHY_MAX_LOG_MIB\)"),
        ("while True: print(); await asyncio.sleep(0)", r"1 MiB of log \(raise SEAWORTHY_MAX_LOG_MIB\)"),
        ("Path('file').write_bytes(bytes(2 << 20))", r"1 MiB .* \(raise SEAWORTHY_MAX_DATA_MIB\)"),
        ("for name in 'abc': Path(name).write_bytes(bytes(1 << 19)); time.sleep(0.1)", "1 MiB in its files .*"),
        ("while True: os.mkdir('a'); os.rmdir('a')", "1 MiB of writes and packets at one instant .*"),
        ("import selectors; os.splice", "os.splice"),
        ("from os import eventfd", "os.eventfd"),
        ("import uvloop", "the package uvloop"),
        ("import fcntl; fcntl.ioctl(socket.socket(), 0x541B, bytes(4))", "the request 0x541b of ioctl"),
    ],
)
def test_a_limit_is_undecided(body, cause, monkeypatch):
    monkeypatch.setenv("SEAWORTHY_MAX_LOG_MIB", "1")
    monkeypatch.setenv("SEAWORTHY_MAX_DATA_MIB", "1")
    expect(UNDECIDED, cause + PLACE, body, command=("run",))


@pytest.mark.parametrize(
    "body",
    [
        "signal.signal(signal.SIGWINCH, signal.SIG_IGN); spin()",
        "in_thread(spin)",
    ],
)
def test_a_step_without_end_is_undecided_with_its_place(body, monkeypatch):
    monkeypatch.setenv("SEAWORTHY_SYSTEM_TIMEOUT", "1s")
    expect(UNDECIDED, r"node.py:\d+ in spin", f"def spin():\n    while True: pass\n{body}")
