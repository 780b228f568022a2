"""Takes the step of `seaworthy replay --break` in pdb."""

import pdb
import socket
import sys
from collections.abc import Callable
from types import FrameType
from typing import TypeVar, cast

_Output = TypeVar("_Output")


class _Debugger(pdb.Pdb):
    def stop_here(self, frame: FrameType) -> bool:
        package = frame.f_globals.get("__name__", "").partition(".")[0]
        return package != __package__ and package not in sys.stdlib_module_names and super().stop_here(frame)

    def do_quit(self, arg: str) -> bool:
        """Leaves the debugger. The step goes on, since the simulator waits for its output."""
        self.clear_all_breaks()
        self.set_continue()
        return True

    do_q = do_exit = do_EOF = do_quit


def debug(step: Callable[[], _Output], socket_path: str) -> _Output:
    """Stops at the first call of the user's code. The socket has what the user types."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(socket_path)
        with connection.makefile() as typed:
            return cast(_Output, _Debugger(stdin=typed, stdout=sys.stderr, nosigint=True).runcall(step))
