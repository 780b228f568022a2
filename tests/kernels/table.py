"""The table in docs/glue.md. It has a row for each behaviour that some kernel lacks."""

from results import YES

_CORNER = "behaviour"


def with_column(document: str, kernels: list[str], kernel: str, column: dict[str, str]) -> str:
    """Returns the document with new cells for one kernel. `column` has the title of each behaviour, in their order."""
    lines = document.split("\n")
    first = next(number for number, line in enumerate(lines) if line.startswith(f"| {_CORNER} |"))
    end = next(number for number in range(first, len(lines)) if not lines[number].startswith("|"))
    head, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in lines[first:end])
    cells = {(row[0], name): cell for row in rows for name, cell in zip(head, row, strict=True)}
    cells |= {(title, kernel): cell for title, cell in column.items()}
    new_rows = {title: [cells.get((title, name), YES) for name in kernels] for title in column}
    table = [_line(_CORNER, kernels), "|---" * (1 + len(kernels)) + "|"]
    table += [_line(title, row) for title, row in new_rows.items() if set(row) != {YES}]
    return "\n".join([*lines[:first], *table, *lines[end:]])


def _line(title: str, cells: list[str]) -> str:
    return f"| {' | '.join([title, *cells])} |"
