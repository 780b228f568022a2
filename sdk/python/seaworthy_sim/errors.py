"""The text of an exception, for the field `error` of an output."""

from collections.abc import Callable


def describe(error: BaseException, shown_path: Callable[[str], str | None]) -> str:
    """The message, then the calls from the innermost on. The same follows for each cause.

    A call is left out if `shown_path` gives None for its source file.
    """
    # Few processes need this module, which is slow to load.
    import traceback

    errors = [error]
    while (cause := errors[-1].__cause__) and cause not in errors:
        errors.append(cause)
    lines: list[str] = []
    for each in errors:
        lines.append(f"{'caused by ' if lines else ''}{type(each).__name__}: {each}".removesuffix(": "))
        for frame in reversed(traceback.extract_tb(each.__traceback__, limit=-30)):
            if path := shown_path(frame.filename):
                lines.append(f"  at {path}:{frame.lineno} in {frame.name}: {frame.line}")
    return "\n".join(lines)
