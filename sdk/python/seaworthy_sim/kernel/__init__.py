"""The operating system of a server's host, inside its Python process. See `seaworthy explain process-protocol.md`.

It replaces what the standard library has in C: `_socket`, `select`, `time`, the files of `os`, and locks. All that is
written in Python runs unchanged on top, including the event loop of asyncio. A process serves one start of one host,
so the state of the host is in variables of these modules.

Each module imports only those above it:

    step          the lines of the simulator, and the limits of their size
    mistakes      internal errors
    patching      the ways to replace a function
    scheduler     `wait`, the only call that blocks
    clock, randomness, exceptions, threads, descriptors, orders, signals, content
    disk          the copy of the files; then `open_files`, `paths` and `preloading`
    network       addresses and ports; then `streams`, `datagrams` and `sockets`
    process       signals, output and exit
    limits        what ends a run as unsupported
    guard         the same for system calls, which `system_calls` hands to it
    event_loop    exceptions of tasks
    launcher      forks the process of each start

Nothing may import `socket` or `asyncio` before the modules above `event_loop` are installed.
"""
