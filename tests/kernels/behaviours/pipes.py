"""Pipes, and the calls that wait for several descriptors."""

from os import SEEK_CUR, SEEK_SET
from select import EPOLLET, EPOLLIN, POLLIN, POLLOUT

from steps import Node, behaviour

from .setup import MIB, connection, create


@behaviour("pipes")
def pipes(n1: Node) -> None:
    reader, writer = n1.pipe().both()
    waiting = n1.start("read", reader, 9)
    n1.sleep(2)
    n1.write(writer, "late").gives(4)
    n1.join(waiting).gives("late")
    n1.set_nonblocking(reader)
    n1.read(reader, 9).fails("EAGAIN")
    n1.write(writer, "abc")
    n1.close(writer)
    n1.read(reader, 9).gives("abc")
    n1.read(reader, 9).gives("")


@behaviour("pipes")
def a_pipe_is_no_file(n1: Node) -> None:
    reader, writer = n1.pipe().both()
    n1.fstat(reader, "kind").gives("pipe")
    n1.fstat(reader, "permissions").gives(0o600)
    n1.lseek(reader, 0, SEEK_SET).fails("ESPIPE")
    n1.fsync(writer).fails("EINVAL")
    n1.write(reader, "x").fails("EBADF")
    n1.write(writer, "unread")
    n1.close(reader)
    n1.write(writer, "x").fails("EPIPE")


@behaviour("pipes")
def a_blocking_write_takes_all(n1: Node) -> None:
    (reader, writer), data = n1.pipe().both(), n1.repeat("x", MIB)
    reading = n1.start("read_to_end", reader)
    n1.write(writer, data).gives(MIB)
    n1.close(writer)
    n1.join(reading).gives(data)


@behaviour("`poll`")
def poll(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    n1.poll(server, POLLIN, 1).gives(0)
    n1.poll(server, POLLIN | POLLOUT, 0).gives(POLLOUT)
    n2.send(client, "x")
    n1.poll(server, POLLIN, 60_000).gives(POLLIN)


@behaviour("`epoll`")
def epoll(n1: Node, n2: Node) -> None:
    server, client = connection(n1, n2)
    level, edge = n1.epoll(server, EPOLLIN), n1.epoll(server, EPOLLIN | EPOLLET)
    n1.epoll_wait(level, 1).gives(0)
    n2.send(client, "x")
    for poller, second_result in [(level, EPOLLIN), (edge, 0)]:
        n1.epoll_wait(poller, 60_000).gives(EPOLLIN)
        n1.epoll_wait(poller, 0).gives(second_result)


@behaviour("`sendfile`")
def sendfile(n1: Node, n2: Node) -> None:
    (server, client), file = connection(n1, n2), create(n1, "a", "abc")
    n1.sendfile(server, file, 1, 9).gives(2)
    n1.lseek(file, 0, SEEK_CUR).gives(3)
    n2.recv(client, 9).gives("bc")
