"""Programs that use Python's own library, parts of which a host replaces. Each yields what it sees."""

import asyncio

from . import files, functions, sockets, tasks


async def _observe() -> list[str]:
    programs = [*sockets.PROGRAMS, *files.PROGRAMS, *tasks.PROGRAMS, *functions.PROGRAMS]
    return [f"{program.__name__}: {seen!r}" for program in programs async for seen in program()]


def use() -> list[str]:
    return asyncio.run(_observe())
