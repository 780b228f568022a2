"""The glue between the simulator and the server in store.py, which has one bug. Find it with `pytest`."""

from seaworthy_sim.aio import Client, Host, Operation, Refused, serve

from store import PORT, Store, call


async def start(host: Host) -> None:
    """Runs on each node at startup and after every crash. Only the files below /data survive a crash."""
    await Store("/data/journal", [node.name for node in host.nodes]).listen(PORT)


async def perform(client: Client, op: Operation) -> str:
    """Runs on a client's host. Any exception other than a refusal means that the outcome is unknown."""
    answer = await call(op.node.name, {"type": op.type, "key": op.key, "value": op.value}, timeout=2)
    if answer.get("refused"):
        raise Refused()
    return str(answer["value"])


if __name__ == "__main__":
    # The journal has no checksums, so it cannot survive a damaged disk.
    serve(start, perform, name="my-protocol", guarantee="linearizability", unsupported_faults=["corrupt_disk"])
