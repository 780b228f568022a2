"""Asks the compiler whether paths exist and are public. Hidden and deprecated items count."""

from compiler import Libraries, wrong_lines
from release import PublicPath

# For each kind of path, code that compiles only if another crate can name it.
USES = {
    "item": "use {path} as _;",
    "value": "let _ = {path};",
    "field": "let _ = |x| {{ let {parent} {{ .. }} = x; let _ = x.{name}; }};",
    "struct-variant": "let _ = |x| matches!(x, {path} {{ .. }});",
    "variant-field": "let _ = |x| matches!(x, {parent} {{ {name}: _, .. }});",
    "associated-type": "fn f<T: {parent}>(_: T::{name}) {{}}",
}

# The uses give no generic arguments. These errors say that the path was found, and that those are unknown.
AMBIGUOUS = {"E0282", "E0283", "E0284", "E0790"}

# A missing or private path of each kind, also of generic types.
CONTROLS = [
    "item seaworthy_executor::Missing",
    "item seaworthy_executor::executor",
    "item seaworthy_tokio::kernel",
    "value seaworthy_tokio::net::TcpStream::missing",
    "value seaworthy_executor::mpsc::Sender::missing",
    "value seaworthy_core::role::Role::Missing",
    "value seaworthy_core::Application::missing",
    "field seaworthy_core::config::Config::missing",
    "field seaworthy_executor::mpsc::Sender::0",
    "struct-variant seaworthy_core::role::Role::Missing",
    "variant-field seaworthy_core::role::Role::Leader::missing",
    "associated-type seaworthy_core::Application::Missing",
]


def use_of(path: PublicPath) -> str:
    parent, name = path.path.rsplit("::", 1)
    return USES[path.kind].format(path=path.path, parent=parent, name=name)


def missing(paths: list[PublicPath], libraries: Libraries) -> dict[PublicPath, str]:
    """The paths that these compiled libraries lack, each with the compiler's error."""
    path_of = {use_of(path): path for path in paths}
    return {path_of[use]: error for use, error in wrong_lines(list(path_of), libraries, AMBIGUOUS).items()}
