"""UDP."""

from socket import AF_INET, MSG_DONTWAIT, MSG_PEEK, MSG_TRUNC, SOCK_DGRAM

from steps import Node, behaviour

from .setup import udp

_LARGEST = 65_507


@behaviour("UDP")
def datagrams_keep_their_boundaries(n1: Node, n2: Node) -> None:
    receiver, sender = udp(n1), udp(n2)
    n1.recv(receiver, 4, MSG_DONTWAIT).fails("EAGAIN")
    for data in ["too long", "", "x"]:
        n2.sendto(sender, data, n1.address()).gives(len(data))
        n1.recvfrom(receiver, 4, MSG_PEEK).gives([data[:4], n2.address()])
        n1.recvfrom(receiver, 4).gives([data[:4], n2.address()])
    largest = n2.repeat("x", _LARGEST)
    n2.sendto(sender, largest, n1.address()).gives(_LARGEST)
    n2.sendto(sender, n2.repeat("x", _LARGEST + 1), n1.address()).fails("EMSGSIZE")
    n1.recv(receiver, _LARGEST + 1).gives(largest)


@behaviour("UDP")
def a_datagram_needs_an_address(n1: Node) -> None:
    socket = udp(n1)
    n1.getsockname(socket).gives(n1.address())
    n1.getpeername(socket).fails("ENOTCONN")
    n1.send(socket, "a").fails("EDESTADDRREQ")
    n1.sendto(socket, "a", n1.address(0)).fails("EINVAL")
    n1.bind(n1.socket(AF_INET, SOCK_DGRAM), n1.address()).fails("EADDRINUSE")


@behaviour("UDP")
def a_connected_socket_hears_only_its_peer(n1: Node, n2: Node) -> None:
    socket, peer, stranger = udp(n1), udp(n2), udp(n2, 2)
    n1.connect(socket, n2.address())
    n1.getpeername(socket).gives(n2.address())
    n1.send(socket, "question")
    n2.recvfrom(peer, 9).gives(["question", n1.address()])
    n2.sendto(stranger, "noise", n1.address())
    n2.sendto(peer, "answer", n1.address())
    n1.recv(socket, 9).gives("answer")
    n1.recv(socket, 9, MSG_DONTWAIT).fails("EAGAIN")


@behaviour("UDP")
def a_datagram_on_loopback_is_refused(n1: Node) -> None:
    socket, other = udp(n1), udp(n1, 2)
    n1.connect(other, n1.address(3))
    for port in [2, 3]:
        n1.connect(socket, n1.address(port))
        n1.send(socket, "a").gives(1)
        n1.recv(socket, 1).fails("ECONNREFUSED")


@behaviour("UDP", "refused_datagram")
def a_connected_socket_hears_of_a_refusal_once(n1: Node, n2: Node) -> None:
    socket = udp(n1)
    n1.connect(socket, n2.address())
    n1.send(socket, "a").gives(1)
    n1.recv(socket, 1).fails("ECONNREFUSED")
    n1.send(socket, "b").gives(1)
    n1.sleep(100)
    receiver = udp(n2)
    n1.send(socket, "c").fails("ECONNREFUSED")
    n1.send(socket, "d").gives(1)
    n2.recv(receiver, 1).gives("d")


@behaviour("UDP", "refused_datagram")
def another_socket_hears_of_no_refusal(n1: Node, n2: Node) -> None:
    socket = udp(n1)
    n1.sendto(socket, "a", n2.address())
    n1.sleep(100)
    receiver = udp(n2)
    n1.sendto(socket, "b", n2.address()).gives(1)
    n2.recv(receiver, 1).gives("b")


@behaviour("`recvmsg`")
def a_datagram_that_is_cut_off(n1: Node, n2: Node) -> None:
    receiver, sender = udp(n1), udp(n2)
    n2.sendto(sender, "too long", n1.address())
    n1.recvmsg(receiver, 4).gives(["too ", MSG_TRUNC])
