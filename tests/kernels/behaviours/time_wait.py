"""The ports that connections keep from other sockets, and SO_REUSEADDR."""

from socket import SO_REUSEADDR, SOL_SOCKET

from steps import Node, Step, behaviour

from .setup import connection, listening, tcp

_TITLE = "`SO_REUSEADDR` and TIME_WAIT"


def _reusing(node: Node) -> Step:
    socket = tcp(node)
    node.setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, 1)
    return socket


def _only_a_connection(n1: Node, n2: Node) -> tuple[Step, Step]:
    listener = listening(n1, _reusing(n1))
    ends = connection(n1, n2, listener)
    n1.close(listener)
    return ends


def _close_first(first: Node, own: Step, last: Node, other: Step) -> None:
    first.close(own)
    last.recv(other, 1).gives("")
    last.close(other)


def _needs_reuse(n1: Node) -> None:
    n1.bind(tcp(n1), n1.address()).fails("EADDRINUSE")
    listening(n1, _reusing(n1))


@behaviour(_TITLE, "time_wait")
def an_open_connection_keeps_its_port(n1: Node, n2: Node) -> None:
    _only_a_connection(n1, n2)
    _needs_reuse(n1)


@behaviour(_TITLE, "time_wait")
def the_side_that_closes_first_keeps_its_port(n1: Node, n2: Node) -> None:
    server, client = _only_a_connection(n1, n2)
    _close_first(n1, server, n2, client)
    _needs_reuse(n1)


@behaviour(_TITLE, "time_wait")
def a_port_is_kept_after_its_process(n1: Node, n2: Node) -> None:
    server, client = _only_a_connection(n1, n2)
    _close_first(n1, server, n2, client)
    n1.restart()
    _needs_reuse(n1)


@behaviour(_TITLE, "time_wait")
def the_side_that_closes_last_frees_its_port(n1: Node, n2: Node) -> None:
    server, client = _only_a_connection(n1, n2)
    _close_first(n2, client, n1, server)
    # The port is free when the last packet has arrived.
    n1.sleep(100)
    n1.bind(tcp(n1), n1.address())


@behaviour(_TITLE, "time_wait")
def a_reset_frees_the_port(n1: Node, n2: Node) -> None:
    server, client = _only_a_connection(n1, n2)
    n2.send(client, "unread")
    n1.recv(server, 1)
    n1.close(server)
    n1.bind(tcp(n1), n1.address())


@behaviour(_TITLE, "time_wait")
def no_option_takes_the_port_of_a_listener(n1: Node) -> None:
    listening(n1, _reusing(n1))
    n1.bind(_reusing(n1), n1.address()).fails("EADDRINUSE")
