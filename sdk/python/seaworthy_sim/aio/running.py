"""Calls the functions of a server, in the process of a host."""

import asyncio
import inspect
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from typing import Any

from ..kernel import disk, exceptions, mistakes, orders, process, step
from ..lines import Json
from .hosts import Client, Host, Node
from .operations import Operation, operation_of, reply_after, reply_with

Perform = Callable[[Client, Operation], Awaitable[Any]]
OperatorCommand = Callable[[Client, Node], Awaitable[object]]

# No fault explains these. As unknown outcomes, they would hide a mistake in the glue.
_MISTAKES = (AssertionError, AttributeError, ImportError, NameError, TypeError)


def run_node(start: Callable[[Host], object], install: Callable[[Host], object] | None) -> None:
    host = Host()
    if install and step.start["host"]["is_blank"]:
        disk.is_installing = True
        install(host)
        disk.finish_installing()
    if inspect.isawaitable(started := start(host)):
        asyncio.run(_keep_running(started))


async def _keep_running(started: Awaitable[object]) -> None:
    await started
    if not process.is_terminating:
        await asyncio.Future()


async def run_client(perform: Perform | None, commands: Mapping[str, OperatorCommand], is_linearizable: bool) -> None:
    client = Client()
    nodes = {node.id: node for node in client.nodes}
    tasks: set[asyncio.Task[None]] = set()

    async def carry_out(order: Json) -> None:
        node = nodes[order["to"]]
        if order["type"] == "operate":
            await _attempt(client, f"{order['command']} at {node.name}", commands[order["command"]], node)
            return
        assert perform, "a system without clients gets no request"
        operation = operation_of(order, node)
        answer, error = await _attempt(client, f"the {operation.type} at {node.name}", perform, operation)
        reply = reply_after(error, operation) if error else reply_with(answer, operation, is_linearizable)
        step.add("replies", {"token": order["token"], **reply})

    def begin(work: Coroutine[None, None, None]) -> None:
        tasks.add(task := asyncio.create_task(work))
        task.add_done_callback(finish)

    def finish(task: asyncio.Task[None]) -> None:
        tasks.remove(task)
        if error := task.exception():
            exceptions.fail(error)

    asyncio.get_running_loop().add_reader(orders.open_descriptor(), lambda: begin(carry_out(orders.queue.popleft())))
    await asyncio.Future()


async def _attempt(
    client: Client, name: str, function: Callable[[Client, Any], Awaitable[Any]], argument: object
) -> tuple[Any, BaseException | None]:
    try:
        return await function(client, argument), None
    except _MISTAKES:
        raise
    except (Exception, asyncio.CancelledError) as error:
        mistakes.report_if_internal(error)
        client.note(f"{name} has failed: {type(error).__name__}: {error}".removesuffix(": "))
        return None, error
