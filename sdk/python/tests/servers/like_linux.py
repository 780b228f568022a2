"""Runs the same programs on Linux and in the simulator. Each yields what it sees.

Usage: like_linux.py real    prints what they see on loopback and in the working directory
       like_linux.py FILE    a server whose hosts must see what the file has
"""

import asyncio
import json
import sys

import call_programs
import dialogues
import file_programs
import task_programs

PROGRAMS = [*dialogues.PROGRAMS, *file_programs.PROGRAMS, *task_programs.PROGRAMS, *call_programs.PROGRAMS]


async def observe(programs, *arguments):
    seen = {}
    for program in programs:
        seen[program.__name__] = [repr(value) async for value in program(*arguments)]
    return seen


async def observe_all(host):
    return await observe(dialogues.DIALOGUES, host, await dialogues.listen(host)) | await observe(PROGRAMS)


async def start(host):
    ports = dialogues.Ports(7000, 7001, 7002)
    host.fact("ports", ports)
    if host.node.id == 1:
        await dialogues.listen("0.0.0.0", ports)
        return
    await asyncio.sleep(0.1)
    if host.node.id == 2:
        seen = await observe(dialogues.DIALOGUES, "n1", ports)
    else:
        seen = await observe_all("127.0.0.1")
    with open(sys.argv[1]) as file:
        real = json.load(file)
    for name, values in seen.items():
        for position, pair in enumerate(zip(values, real[name], strict=True)):
            assert pair[0] == pair[1], f"{name} #{position}: {pair[0]} here, and {pair[1]} on Linux"
    print(f"{host.node.name} agrees in {len(seen)} programs")


if sys.argv[1] == "real":
    print(json.dumps(asyncio.run(observe_all("127.0.0.1"))))
else:
    from seaworthy_sim.aio import serve

    serve(start, name="like Linux", clients=False)
