"""Computes digests in two threads.

OpenSSL keeps the tables of SHA-2 among its code, where a breakpoint must not change them.
"""

import hashlib
import time
from concurrent.futures import ThreadPoolExecutor


def digest(name: str) -> str:
    value = b"x" * 5000
    for _ in range(50):
        value += hashlib.new(name, value).digest()
        time.sleep(0.001)
    return hashlib.sha256(value).hexdigest()


with ThreadPoolExecutor(2) as pool:
    print(*pool.map(digest, ["sha512", "sha256", "sha1", "sha3_256"]))
