"""The options of sockets."""

from socket import (
    IPPROTO_TCP,
    MSG_DONTWAIT,
    SO_ACCEPTCONN,
    SO_RCVTIMEO,
    SO_SNDBUF,
    SOCK_STREAM,
    SOL_SOCKET,
    TCP_NODELAY,
)

from steps import Node, behaviour

from .setup import connection, listening, tcp


@behaviour("`TCP_NODELAY`")
def an_option_is_read_back(n1: Node, n2: Node) -> None:
    server, _ = connection(n1, n2)
    for value in [1, 0]:
        n1.setsockopt(server, IPPROTO_TCP, TCP_NODELAY, value)
        n1.getsockopt(server, IPPROTO_TCP, TCP_NODELAY).gives(value)


@behaviour("`SO_ACCEPTCONN`, and wrong options")
def wrong_options(n1: Node) -> None:
    socket = tcp(n1)
    n1.getsockopt(socket, SOL_SOCKET, SO_ACCEPTCONN).gives(0)
    n1.getsockopt(listening(n1, socket), SOL_SOCKET, SO_ACCEPTCONN).gives(1)
    n1.setsockopt(socket, SOL_SOCKET, 9999, 1).fails("ENOPROTOOPT")
    unix, _ = n1.socketpair(SOCK_STREAM).both()
    n1.setsockopt(unix, IPPROTO_TCP, TCP_NODELAY, 1).fails("EOPNOTSUPP")


@behaviour("`SO_RCVTIMEO`")
def a_read_with_a_timeout(n1: Node, n2: Node) -> None:
    server, _ = connection(n1, n2)
    # The seconds and the microseconds have two words each.
    n1.setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, 0, 0, 1000, 0)
    n1.recv(server, 1).fails("EAGAIN")


@behaviour("`SO_SNDBUF`")
def a_small_buffer_cuts_a_write(n1: Node, n2: Node) -> None:
    server, _ = connection(n1, n2)
    n1.setsockopt(server, SOL_SOCKET, SO_SNDBUF, 4096)
    n1.getsockopt(server, SOL_SOCKET, SO_SNDBUF).gives(8192)
    n1.send(server, n1.repeat("x", 250_000), MSG_DONTWAIT).gives(range(1, 250_000))


@behaviour("`SO_SNDBUF` of a Unix socket")
def a_small_buffer_of_a_unix_socket_fills(n1: Node) -> None:
    sender, _ = n1.socketpair(SOCK_STREAM).both()
    n1.setsockopt(sender, SOL_SOCKET, SO_SNDBUF, 4096)
    n1.send(sender, n1.repeat("x", 200_000), MSG_DONTWAIT).gives(range(1, 20_000))
    n1.send(sender, "x", MSG_DONTWAIT).fails("EAGAIN")


@behaviour("`SO_REUSEADDR` and TIME_WAIT")
def the_side_that_closes_first_keeps_its_port(n1: Node, n2: Node) -> None:
    listener = listening(n1)
    server, client = connection(n1, n2, listener)
    n1.close(listener)
    n1.close(server)
    n2.recv(client, 1).gives("")
    n2.close(client)
    n1.bind(tcp(n1), n1.address()).fails("EADDRINUSE")


@behaviour("`SO_REUSEADDR` and TIME_WAIT")
def the_side_that_closes_last_frees_its_port(n1: Node, n2: Node) -> None:
    listener = listening(n1)
    server, client = connection(n1, n2, listener)
    n1.close(listener)
    n2.close(client)
    n1.recv(server, 1).gives("")
    n1.close(server)
    # The port is free when the last packet has arrived.
    n1.sleep(100)
    n1.bind(tcp(n1), n1.address())
