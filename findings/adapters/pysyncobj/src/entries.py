"""Entries of the library, which are tuples (command, index, term), in the form of the simulator."""

import pickle

NO_OP = b"\x01"
CALL = b"\x00"

# The library's log begins with this entry. It stands for the simulator's empty log, so indices differ by `OFFSET`.
FIRST_ENTRY = (NO_OP, 1, 0)
OFFSET = 1


def to_json(entry):
    command, _, term = entry
    if command == NO_OP:
        return {"term": term, "data": ""}
    _method, (data,) = pickle.loads(command[1:])
    return {"term": term, "data": data}


def from_json(entries, first_index):
    return [(to_command(entry["data"]), index, entry["term"]) for index, entry in enumerate(entries, first_index)]


def to_command(data):
    """The command that the library makes of a call of the first replicated method."""
    return CALL + pickle.dumps((0, (data,)), protocol=2) if data else NO_OP
