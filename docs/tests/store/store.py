"""Stands in for the reader's server in docs/glue.md. Each client keeps its own values, so a run may have only one."""

from contextlib import AbstractAsyncContextManager

values: dict[str, str] = {}


class Connection(AbstractAsyncContextManager["Connection"]):
    async def __aexit__(self, *_: object) -> None:
        pass

    async def put(self, key: str, value: str) -> None:
        values[key] = value

    async def get(self, key: str) -> str | None:
        return values.get(key)


async def run(name: str, folder: str, port: int, peers: list[str]) -> None:
    pass


async def connect(ip: str, port: int) -> Connection:
    return Connection()
