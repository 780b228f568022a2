"""Steps with which many behaviours begin or end."""

from os import O_CREAT, O_RDONLY, O_RDWR, O_TRUNC
from socket import AF_INET, SOCK_DGRAM, SOCK_STREAM

from steps import Node, Step

KIB, MIB, GIB = 1 << 10, 1 << 20, 1 << 30
NEVER_OPEN = 1999
POSITIVE = range(1, 1 << 63)


def at_least(least: int) -> range:
    return range(least, POSITIVE.stop)


def create(node: Node, path: str, text: str = "") -> Step:
    """Returns the open file."""
    file = node.open(path, O_RDWR | O_CREAT | O_TRUNC)
    if text:
        node.write(file, text).gives(len(text))
    return file


def has_content(node: Node, path: str, text: str) -> None:
    file = node.open(path, O_RDONLY)
    node.read(file, 100).gives(text)
    node.close(file)


def tcp(node: Node) -> Step:
    return node.socket(AF_INET, SOCK_STREAM)


def listening(node: Node, socket: Step | None = None) -> Step:
    socket = socket or tcp(node)
    node.bind(socket, node.address())
    node.listen(socket)
    return socket


def connected(node: Node, to: Node) -> Step:
    socket = tcp(node)
    node.connect(socket, to.address())
    return socket


def connection(n1: Node, n2: Node, listener: Step | None = None) -> tuple[Step, Step]:
    """The socket that n1 has accepted, and that of n2."""
    listener = listener or listening(n1)
    client = connected(n2, n1)
    return n1.accept(listener), client


def udp(node: Node, port: int = 1) -> Step:
    socket = node.socket(AF_INET, SOCK_DGRAM)
    node.bind(socket, node.address(port))
    return socket
