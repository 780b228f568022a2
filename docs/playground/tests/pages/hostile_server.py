"""A server with a mistake that its first argument names. The second one is a text that it puts wherever it can."""

import asyncio
import json
import os
import sys

from seaworthy_sim.aio import Client, Host, Operation, serve

MISTAKE, TEXT = sys.argv[1:]
JOURNAL = "/data/" + TEXT.replace("/", "")
values: dict[str, str] = {}
lists: dict[str, list[str]] = {}


async def ask(node: str, request: dict) -> object:
    reader, writer = await asyncio.open_connection(node, 80)
    writer.write(json.dumps(request, ensure_ascii=False).encode())
    writer.write_eof()
    return json.loads(await reader.read())


async def transact(accesses: list[list[str]]) -> list[list[str]]:
    """Reads at once and appends later, so that two transactions can miss each other."""
    reads = [list(lists.get(key, [])) for kind, key, _ in accesses if kind == "read"]
    await asyncio.sleep(0.1)
    for kind, key, value in accesses:
        if kind == "append":
            lists.setdefault(key, []).append(value)
    return reads


async def apply(host: Host, request: dict) -> object:
    if request["type"] == "transaction":
        return await transact(request["accesses"])
    if request["type"] == "read":
        return values.get(request["key"], "")
    values[request["key"]] = request["value"]
    print(TEXT, "stores", request["value"])
    with open(JOURNAL, "a") as journal:
        print(json.dumps([request["key"], request["value"]]), file=journal, flush=True)
        # Only the copy of n2 is durable.
        if host.node.name == "n2":
            os.fsync(journal)
    if host.node.name == "n1":
        await ask("n2", request)
    return True


async def start(host: Host) -> None:
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(json.dumps(await apply(host, json.loads(await reader.read()))).encode())
        writer.close()

    if MISTAKE == "panic" and os.path.exists(JOURNAL):
        print(TEXT, "cannot be read")
        raise ValueError(TEXT)
    with open(JOURNAL, "a+") as journal:
        journal.seek(0)
        values.update(json.loads(line) for line in journal if line.endswith("]\n") and line.startswith("["))
    os.sync()
    await asyncio.start_server(answer, "0.0.0.0", 80)


async def perform(client: Client, op: Operation) -> object:
    if MISTAKE == "fact":
        client.fact(TEXT, op.type)
    accesses = [(part.type, part.key, part.value) for part in op.accesses] if op.type == "transaction" else []
    request = {"text": TEXT, "value": op.value, "type": op.type, "key": op.key, "accesses": accesses}
    return await ask(op.node.name, request)


serve(start, perform, name="hostile", workloads={"register": {}, "transactions": {}})
