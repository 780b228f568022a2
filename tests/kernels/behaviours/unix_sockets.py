"""Unix sockets, with and without a name."""

from os import O_RDONLY
from socket import AF_UNIX, SO_PEERCRED, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET

from steps import Node, Step, behaviour

from .setup import MIB, create


def _unix(node: Node, kind: int = SOCK_STREAM) -> Step:
    return node.socket(AF_UNIX, kind)


@behaviour("`socketpair`")
def a_pair_of_sockets(n1: Node) -> None:
    first, second = n1.socketpair(SOCK_STREAM).both()
    data, reading = n1.repeat("x", MIB), n1.start("read_to_end", second)
    n1.send(first, data).gives(MIB)
    n1.close(first)
    n1.join(reading).gives(data)
    n1.send(second, "a").fails("EPIPE")


@behaviour("Unix sockets with a name")
def unix_streams(n1: Node) -> None:
    listener = _unix(n1)
    n1.bind(listener, "socket")
    n1.listen(listener)
    n1.lstat("socket", "kind").gives("socket")
    n1.lstat("socket", "permissions").gives(0o755)
    n1.open("socket", O_RDONLY).fails("ENXIO")
    client = _unix(n1)
    n1.connect(client, "socket")
    server = n1.accept(listener)
    n1.getpeername(client).gives("socket")
    n1.getsockname(server).gives("socket")
    n1.getsockname(client).gives("")
    n1.getpeername(server).gives("")
    n1.getsockopt(server, SOL_SOCKET, SO_PEERCRED).gives(n1.getpid())
    n1.send(server, "bye")
    n1.close(server)
    n1.read_to_end(client).gives("bye")
    n1.send(client, "x").fails("EPIPE")
    client = _unix(n1)
    n1.connect(client, "socket")
    n1.send(client, "unread")
    n1.close(n1.accept(listener))
    n1.recv(client, 1).fails("ECONNRESET")
    n1.recv(client, 1).gives("")


@behaviour("Unix sockets with a name")
def names_without_a_socket(n1: Node) -> None:
    listener = _unix(n1)
    n1.bind(listener, "left")
    n1.listen(listener)
    n1.close(listener)
    create(n1, "file")
    n1.connect(_unix(n1), "missing").fails("ENOENT")
    for path in ["file", "left"]:
        n1.connect(_unix(n1), path).fails("ECONNREFUSED")
        n1.bind(_unix(n1), path).fails("EADDRINUSE")


@behaviour("Unix sockets for datagrams")
def unix_datagrams(n1: Node) -> None:
    receiver, sender = _unix(n1, SOCK_DGRAM), _unix(n1, SOCK_DGRAM)
    n1.bind(receiver, "socket")
    n1.connect(_unix(n1), "socket").fails("EPROTOTYPE")
    n1.connect(sender, "socket")
    n1.send(sender, "hi").gives(2)
    n1.recvfrom(receiver, 9).gives(["hi", ""])
