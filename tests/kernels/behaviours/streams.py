"""TCP: how connections begin, carry data and end."""

from socket import MSG_DONTWAIT, MSG_PEEK, MSG_WAITALL, SHUT_WR, SO_ERROR, SO_LINGER, SOL_SOCKET

from steps import Error, Node, behaviour

from .setup import KIB, MIB, connected, connection, listening, tcp


@behaviour("TCP")
def addresses_of_a_connection(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n1.getsockname(server).gives(n1.address())
    n2.getpeername(client).gives(n1.address())
    source = n2.getsockname(client)
    n1.getpeername(server).gives(source)


@behaviour("TCP")
def a_listener_takes_its_port(n1: Node, n2: Node) -> None:
    listener = listening(n1)
    n1.bind(tcp(n1), n1.address()).fails("EADDRINUSE")
    n1.close(listener)
    n2.connect(tcp(n2), n1.address()).fails("ECONNREFUSED")
    connection(n1, n2)


@behaviour("TCP")
def a_port_without_a_listener_refuses(n1: Node, n2: Node) -> None:
    n1.bind(tcp(n1), n1.address())
    n2.connect(tcp(n2), n1.address()).fails("ECONNREFUSED")


@behaviour("TCP")
def a_connection_that_is_never_accepted_is_reset(n1: Node, n2: Node) -> None:
    listener = listening(n1)
    client = connected(n2, n1)
    n1.close(listener)
    n2.recv(client, 1).fails("ECONNRESET")


@behaviour("TCP")
def a_stream_has_no_boundaries(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n2.recv(client, 9, MSG_DONTWAIT).fails("EAGAIN")
    n1.send(server, "abc").gives(3)
    n2.recv(client, 2, MSG_PEEK).gives("ab")
    n2.recv(client, 1).gives("a")
    n1.send(server, "de")
    n1.close(server)
    n2.read_to_end(client).gives("bcde")


@behaviour("TCP")
def half_closed_connection(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n2.send(client, "request")
    n2.shutdown(client, SHUT_WR)
    n2.send(client, "x").fails("EPIPE")
    n1.read_to_end(server).gives("request")
    n1.recv(server, 1).gives("")
    n1.send(server, "answer").gives(6)
    n1.close(server)
    n2.read_to_end(client).gives("answer")


@behaviour("TCP")
def more_data_than_the_window(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    for sender, receiver, sending, receiving in [(n1, n2, server, client), (n2, n1, client, server)]:
        reading = receiver.start("read_to_end", receiving)
        data = sender.repeat("0123456", 150_000)
        sender.send(sending, data).gives(1_050_000)
        sender.shutdown(sending, SHUT_WR)
        receiver.join(reading).gives(data)


@behaviour("TCP")
def a_stalled_reader_stops_the_writer(n1: Node, n2: Node) -> None:
    _, client = connection(n1, n2)
    n2.until_error("send", client, n2.repeat("x", MIB), MSG_DONTWAIT).fails("EAGAIN")
    n2.shutdown(client, SHUT_WR)


@behaviour("TCP", "short_write")
def a_send_that_must_not_wait_takes_a_part(n1: Node, n2: Node) -> None:
    """How much Linux takes depends on the size of its packets, which is large on loopback."""
    server, client = connection(n1, n2)
    count = n2.send(client, n2.repeat("x", 32 * MIB), MSG_DONTWAIT).gives(range(1, 32 * MIB), simulated=32 * KIB)
    n2.close(client)
    n1.length(n1.read_to_end(server)).gives(count)


@behaviour("TCP", "short_write", "split_read")
def a_send_that_waits_takes_all(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    reading, data = n1.start("read_to_end", server), n2.repeat("0123456", 20_000)
    n2.send(client, data).gives(140_000)
    n2.close(client)
    n1.join(reading).gives(data)


@behaviour("TCP")
def writes_after_the_peer_has_closed(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n1.close(server)
    n2.recv(client, 1).gives("")
    n2.send(client, "a").gives(1)
    # The reset for that byte needs a round trip.
    n2.until_error("send", client, "b").fails("EPIPE")
    n2.recv(client, 1).gives("")


@behaviour("TCP")
def a_close_with_unread_data_resets(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n2.send(client, "ab")
    n1.recv(server, 1).gives("a")
    n1.close(server)
    n2.recv(client, 1).fails("ECONNRESET")
    n2.recv(client, 1).gives("")
    n2.send(client, "x").fails("EPIPE")
    n2.getpeername(client).fails("ENOTCONN")


@behaviour("TCP")
def a_close_without_lingering_resets(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n1.setsockopt(server, SOL_SOCKET, SO_LINGER, 1, 0)
    n1.close(server)
    n2.recv(client, 1).fails("ECONNRESET")
    n2.send(client, "x").fails("EPIPE")


@behaviour("TCP")
def connections_end_with_their_process(n1: Node, n2: Node) -> None:
    """On Linux, both nodes are in one process. So only a new socket can show it."""
    connection(n1, n2)
    n1.restart()
    n2.connect(tcp(n2), n1.address()).fails("ECONNREFUSED")


@behaviour("calls in the wrong state of a socket")
def wrong_states(n1: Node, n2: Node) -> None:
    listener = tcp(n1)
    n1.getsockname(listener).gives("0.0.0.0:0")
    n1.getpeername(listener).fails("ENOTCONN")
    n1.accept(listener).fails("EINVAL")
    n1.recv(listener, 1).fails("ENOTCONN")
    n1.send(listener, "a").fails("EPIPE")
    n1.shutdown(tcp(n1), SHUT_WR).fails("ENOTCONN")
    server, client = connection(n1, n2, listening(n1, listener))
    n1.bind(listener, n1.address(2)).fails("EINVAL")
    n2.connect(client, n1.address()).fails("EISCONN")
    n2.send(client, "unread")
    n1.close(server)
    n2.recv(client, 1).fails("ECONNRESET")
    n2.shutdown(client, SHUT_WR).fails("ENOTCONN")


@behaviour("`O_NONBLOCK`, `MSG_WAITALL` and `dup` on a socket")
def sockets_that_do_not_block(n1: Node, n2: Node) -> None:
    listener = listening(n1)
    n1.set_nonblocking(listener)
    n1.accept(listener).fails("EAGAIN")
    client = tcp(n2)
    n2.set_nonblocking(client)
    # connect(2) allows both.
    n2.connect(client, n1.address()).gives({None, Error("EINPROGRESS")})
    n2.sleep(20)
    n2.getsockopt(client, SOL_SOCKET, SO_ERROR).gives(0)
    n2.recv(client, 1).fails("EAGAIN")
    n1.accept(listener)


@behaviour("`O_NONBLOCK`, `MSG_WAITALL` and `dup` on a socket")
def waiting_for_all_data(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n2.send(client, "a")
    waiting = n1.start("recv", server, 2, MSG_WAITALL)
    n2.send(client, "bc")
    n1.join(waiting).gives("ab")


@behaviour("`O_NONBLOCK`, `MSG_WAITALL` and `dup` on a socket")
def a_duplicate_keeps_a_connection(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    duplicate = n1.dup(server)
    n1.close(server)
    n1.writev(duplicate, "two ", "parts").gives(9)
    n1.close(duplicate)
    n2.read_to_end(client).gives("two parts")
