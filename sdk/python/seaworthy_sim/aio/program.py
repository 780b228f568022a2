"""The function `serve`, in the process that the simulator starts first and in those of hosts."""

import json
import os
import sys
import tempfile
from collections.abc import Callable, Mapping, Sequence
from importlib.machinery import SourceFileLoader
from typing import TYPE_CHECKING, NoReturn

from ..json_copy import json_copy
from ..kernel import step
from ..lines import Hello, Json
from .hosts import Host

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from .running import ChangeMembers, OperatorCommand, Perform
    from .subscriber import Subscribe

_LAUNCH = "import sys; sys.path.append(sys.argv[2]); from seaworthy_sim.kernel.launcher import main; main()"


def serve(
    start: Callable[[Host], object],
    perform: Perform | None = None,
    *,
    name: str,
    preload: Sequence[str] = (),
    install: Callable[[Host], object] | None = None,
    operator_commands: Mapping[str, OperatorCommand] | None = None,
    disk_size: int | None = None,
    posix_names: bool = False,
    supervised: bool = False,
    survives_lost_disk: bool = False,
    workloads: Sequence[str] | Mapping[str, Json] = (),
    max_value_size: int | None = None,
    subscribe: Subscribe | None = None,
    change_members: ChangeMembers | None = None,
    assertions: Sequence[str] = (),
    **hello: Unpack[Hello],
) -> NoReturn:
    """Answers the simulator. It needs `workloads`, a `guarantee`, or `clients=False`.

    `start` starts the server of a node: at first, and after each crash. If it is async, its event loop goes on after
    it has returned. Otherwise it is the server's main function, and the process exits when it returns.

    `perform` is async, and carries out an operation on the host of a client. It returns the answer, or raises
    `Refused` if the operation has certainly had no effect. After another exception, the outcome is unknown. With
    linearizability, a read returns text, bytes or a number, and None or "" for no value. A cas returns a bool.

    `workloads` are names, or a mapping from names to options, as in `{"register": {}, "log": {"trims": True}}`. Their
    values have up to `max_value_size` bytes, 60,000 by default; with 0, they are numbers below 2^31. A log needs
    `subscribe`, an async generator that gets the client, a node and a position. It yields one position and value after
    the other, with None for a tombstone, and raises `Trimmed` if the server has dropped the next entry.

    `change_members` is async, and carries out a step of the operator, or does nothing if the server needs no such step.
    After an exception, the step is repeated. `assertions` are names for `always`; a sweep lists those not reached.

    `preload` names packages to import once, instead of at each start. What they compute on import is then the same on
    all hosts, even if it is random. `install` comes before `start` if the disk is blank, and what it writes is durable
    at once. `operator_commands` are async, and are what an operator may do to a node at any time. `disk_size` is in
    bytes, 8 GiB by default. With `posix_names`, a new name is durable only after a sync of its directory.

    `supervised` says that a supervisor, such as systemd, starts a node again after it exits. An uncaught exception
    stays a violation. With `survives_lost_disk`, a node may restart with a blank disk. A server without replicas
    passes `cluster_sizes=[1]`.
    """
    has_clients = hello.get("clients", True)
    if has_clients and not (perform and (workloads or hello.get("guarantee"))):
        raise TypeError("a server needs the function `perform` and `workloads` or a `guarantee`, or `clients=False`")
    for argument, names in {"preload": preload, "workloads": workloads, "assertions": assertions}.items():
        if isinstance(names, str):
            raise TypeError(f"`{argument}` is a list of names, as in [{names!r}]")
    if "log" in workloads and not subscribe:
        raise TypeError("a server with the workload `log` needs the function `subscribe`")
    commands = operator_commands or {}
    if not step.start:
        server = {
            "revision": step.REVISION,
            "operator_commands": sorted(commands),
            "disk_size": disk_size,
            "posix_names": posix_names,
            "supervised": supervised,
            "survives_lost_disk": survives_lost_disk,
            "assertions": list(assertions),
            "members": change_members is not None,
            **({"workloads": json_copy(workloads)} if workloads else {}),
            **({} if max_value_size is None else {"max_value_size": max_value_size}),
        }
        _become_launcher({"protocol": 1, "name": name, **hello, "server": server}, preload)

    import asyncio

    from .running import ClientGlue, run_client, run_node

    if step.start["node"] < step.OPERATOR:
        run_node(start, install)
    else:
        is_linearizable = hello.get("guarantee") == "linearizability"
        glue = ClientGlue(perform, commands, subscribe, change_members, is_linearizable, bool(workloads))
        asyncio.run(run_client(glue))
    sys.exit()


def _become_launcher(hello: Json, preload: Sequence[str]) -> NoReturn:
    """Starts Python again, since the kernel must be in place before any module takes a function from another."""
    main = sys.modules["__main__"]
    if sys.platform != "linux" or not os.path.isfile(getattr(main, "__file__", "")):
        sys.exit("a server must be a file or a module, and runs only on Linux")
    if sys.stdin.isatty():
        sys.exit(f"this program is for the simulator: seaworthy --system '{' '.join(sys.orig_argv)}' sweep")
    loaded, sources = [], []
    for name, module in list(sys.modules.items()):
        if name.partition(".")[0] in sys.stdlib_module_names or name.startswith(tuple(f"{each}." for each in preload)):
            loaded.append(name)
        elif type(loader := vars(module).get("__loader__") if module else None) is SourceFileLoader:
            sources.append((loader.name, os.path.abspath(loader.path)))
    program = {
        "hello": hello,
        "main": os.path.abspath(main.__file__ or ""),
        "package": main.__package__,
        "arguments": sys.argv,
        "path": [os.path.abspath(folder) for folder in sys.path],
        "preload": list(preload),
        "loaded_modules": sorted(loaded),
        "sources": sources,
    }
    with tempfile.TemporaryFile("w+") as file:
        json.dump(program, file)
        file.seek(0)
        os.set_inheritable(file.fileno(), True)
        sys.stdout.flush()
        packages = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
        arguments = [sys.executable, "-S", "-X", "utf8", "-c", _LAUNCH, str(file.fileno()), packages]
        os.execve(sys.executable, arguments, os.environ | {"PYTHONHASHSEED": "0"})
