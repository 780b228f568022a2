"""The options of sockets."""

from socket import (
    IPPROTO_TCP,
    MSG_DONTWAIT,
    SO_ACCEPTCONN,
    SO_KEEPALIVE,
    SO_RCVTIMEO,
    SO_SNDBUF,
    SOCK_STREAM,
    SOL_SOCKET,
    TCP_KEEPCNT,
    TCP_KEEPIDLE,
    TCP_KEEPINTVL,
    TCP_NODELAY,
    TCP_USER_TIMEOUT,
)
from time import CLOCK_MONOTONIC

from steps import Node, behaviour

from .setup import POSITIVE, at_least, connection, listening, tcp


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


@behaviour("`TCP_KEEPIDLE`, `TCP_KEEPINTVL` and `TCP_KEEPCNT`", "keep_alive_probes")
def keep_alive_notices_a_silent_peer(n1: Node, n2: Node) -> None:
    watch = n2.stopwatch(CLOCK_MONOTONIC)
    server, client = connection(n1, n2)
    n1.disconnect(server)
    for name, default, value in [(TCP_KEEPIDLE, 7200, 1), (TCP_KEEPINTVL, 75, 2), (TCP_KEEPCNT, 9, 1)]:
        n2.getsockopt(client, IPPROTO_TCP, name).gives(POSITIVE, simulated=default)
        n2.setsockopt(client, IPPROTO_TCP, name, 0).fails("EINVAL")
        n2.setsockopt(client, IPPROTO_TCP, name, value)
    n2.setsockopt(client, SOL_SOCKET, SO_KEEPALIVE, 1)
    n2.recv(client, 1).fails("ETIMEDOUT")
    # The idle time, and an interval for each probe.
    n2.elapsed(watch).gives(at_least(2_900_000), simulated=range(3_900_000))


@behaviour("`TCP_USER_TIMEOUT`")
def a_user_timeout_notices_a_silent_peer(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n2.setsockopt(client, IPPROTO_TCP, TCP_USER_TIMEOUT, 500)
    n1.disconnect(server)
    watch = n2.stopwatch(CLOCK_MONOTONIC)
    n2.send(client, "x")
    n2.recv(client, 1).fails("ETIMEDOUT")
    n2.elapsed(watch).gives(at_least(490_000), simulated=range(1_000_000))
