"""Programs with tasks, threads, signals, time and hashes."""

import asyncio
import dataclasses
import datetime
import os
import queue
import signal
import threading
import time

from .outcomes import awaited, outcome


async def order_of_tasks():
    seen = []

    async def work(name, rounds):
        try:
            for number in range(rounds):
                seen.append((name, number))
                await asyncio.sleep(0)
        finally:
            seen.append((name, "ends"))

    endless = asyncio.create_task(work("endless", 1000))
    asyncio.get_running_loop().call_soon(seen.append, "callback")
    await asyncio.gather(work("a", 2), work("b", 3))
    endless.cancel()
    await asyncio.wait([endless])
    yield seen, endless.cancelled(), isinstance(endless, asyncio.Future)


async def handled_exceptions():
    async def fail():
        raise KeyError("handled")

    yield await awaited(asyncio.create_task(fail())), await asyncio.gather(fail(), return_exceptions=True)
    yield await awaited(asyncio.to_thread(int, "text")), await awaited(asyncio.wait_for(asyncio.Future(), 0.01))


async def polling_lets_time_pass():
    timer = asyncio.ensure_future(asyncio.sleep(0.01, "due"))
    while not timer.done():
        await asyncio.sleep(0)
    yield timer.result()


async def threads():
    lock, numbers, loop, seen = threading.Lock(), queue.Queue(), asyncio.get_running_loop(), []

    def consume():
        while (number := numbers.get()) is not None:
            with lock:
                time.sleep(0.001)
                seen.append(asyncio.run_coroutine_threadsafe(asyncio.sleep(0, number), loop).result())

    workers = [threading.Thread(target=consume) for _ in range(3)]
    yield workers[0].is_alive(), outcome(workers[0].join)
    for worker in workers:
        worker.start()
    yield workers[0].join(0.001), workers[0].is_alive(), outcome(workers[0].start), outcome(numbers.get, timeout=0.001)
    for number in [1, 2, 3, 4, None, None, None]:
        numbers.put(number)
    await asyncio.gather(*(asyncio.to_thread(worker.join) for worker in workers))
    yield sorted(seen), workers[0].is_alive(), outcome(lock.release), lock.acquire(), lock.acquire(timeout=0.001)


async def signals():
    loop = asyncio.get_running_loop()
    received = loop.create_future()
    loop.add_signal_handler(signal.SIGUSR1, received.set_result, "handled")
    os.kill(os.getpid(), signal.SIGUSR1)
    yield await received, loop.remove_signal_handler(signal.SIGUSR1)


async def clocks():
    class Holder:
        clock = time.monotonic

    before, started = time.time(), Holder().clock()
    await asyncio.sleep(0.02)
    now = datetime.datetime.now(datetime.timezone.utc)
    yield time.monotonic() - started > 0.019, before < now.timestamp() <= time.time() + 0.001, type(now)
    yield type(datetime.date.today()), time.strftime("%Y", time.gmtime(0)), outcome(time.sleep, -1)


async def hashes():
    class Plain:
        pass

    class Text(Plain, str):
        pass

    @dataclasses.dataclass(frozen=True)
    class Value(Plain):
        number: int

    class Slotted:
        __slots__ = ()

    one, slotted = Plain(), Slotted()
    yield len({one, one, Plain(), slotted, slotted}), Text("a") in {"a"}, Value(1) in {Value(1)}


PROGRAMS = [order_of_tasks, handled_exceptions, polling_lets_time_pass, threads, signals, clocks, hashes]
