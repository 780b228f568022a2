"""Prints whether its threads end in the order of their starts."""

import threading
import time

order: list[int] = []
start = threading.Barrier(3)


def work(number: int) -> None:
    start.wait()
    time.sleep(0)
    order.append(number)


threads = [threading.Thread(target=work, args=(number,)) for number in range(3)]
for thread in threads:
    thread.start()
for thread in threads:
    thread.join()
print("right" if order == sorted(order) else order)
