"""The library's three files: journal, meta file and dump. Each write to them becomes a record."""

import io
import json

from pysyncobj.journal import FileJournal

import entries
from entries import FIRST_ENTRY, OFFSET

DUMP = "dump"


class Disk:
    """Indices are those of the library, except in records."""

    def __init__(self, start):
        self.bugs = start["bugs"]
        self.records = []
        self.files = {}
        self.journal = None
        self.meta = {
            "currentTerm": start["term"],
            "votedForNodeId": start.get("vote"),
            "raftCommitIndex": start["commit"] + OFFSET,
        }
        # The index of the dump by which the journal was last compacted.
        self.base = start["base"]["index"] + OFFSET
        self.dump_index = start["snapshot"]["index"] + OFFSET
        # A dump includes its last two entries, and a compacted journal begins with them. A snapshot record has no
        # place for them, so they are in an `other` record, by the index of the dump.
        self.last_entries = dict(start.get("other") or [])
        # The state of the application for the next dump.
        self.state = start["snapshot"]["data"]
        if self.dump_index != OFFSET:
            self.write_dump(DUMP, self.journal_head(self.dump_index)[::-1])

    def load_journal(self, log):
        stored = self.journal_head(self.base) + entries.from_json(log, self.base + 1)
        self.journal = RecordingJournal(self, stored)

    def journal_head(self, index):
        return [FIRST_ENTRY] if index == OFFSET else entries.from_json(self.last_entries[index], index - 1)

    # In place of `MetaStorer`

    def getMeta(self):
        return self.meta

    def storeMeta(self, meta):
        term, vote, commit = meta["currentTerm"], meta["votedForNodeId"], meta["raftCommitIndex"] - OFFSET
        self.records.append({"type": "term", "term": term, "vote": vote, "commit": commit})

    # The settings `serializer` and `deserializer`. The default format is gzip, which includes the time of day.

    def write_dump(self, path, raft_state):
        last, previous = raft_state[:2]
        dump = {"index": last[1], "entries": [entries.to_json(previous), entries.to_json(last)], "state": self.state}
        self.files[path] = json.dumps(dump).encode()

    def read_dump(self, path):
        dump = json.loads(self.files[path])
        previous, last = entries.from_json(dump["entries"], dump["index"] - 1)
        return last, previous, None

    # In place of the file system

    def open(self, path, mode):
        return io.BytesIO(self.files[path]) if mode == "rb" else NewFile(self.files, path)

    def replace_dump(self, source):
        self.files[DUMP] = self.files.pop(source)
        dump = json.loads(self.files[DUMP])
        in_use = (self.base, self.dump_index)
        self.last_entries = {index: pair for index, pair in self.last_entries.items() if index in in_use}
        self.dump_index = dump["index"]
        self.last_entries[self.dump_index] = dump["entries"]
        self.records.append({"type": "other", "value": list(self.last_entries.items())})
        if not self.journal.has(self.dump_index, dump["entries"][1]["term"]):
            self.base = self.dump_index
        self.record_snapshot()

    # Records

    def record_snapshot(self):
        dump = json.loads(self.files[DUMP])
        snapshot = {"index": dump["index"] - OFFSET, "term": dump["entries"][1]["term"], "data": dump["state"]}
        self.records.append({"type": "snapshot", **snapshot, "compacted": self.base - OFFSET})

    def record_compaction(self):
        if self.base != self.dump_index:
            self.base = self.dump_index
            self.record_snapshot()

    def record_append(self, index, appended):
        self.records.append({"type": "append", "index": index - OFFSET, "entries": appended})


class RecordingJournal(FileJournal):
    """The library's own journal, which also tells the disk what it does."""

    def __init__(self, disk, stored):
        super().__init__("journal")
        self.disk = disk
        for entry in stored:
            super().add(*entry)

    def has(self, index, term):
        position = index - self[0][1]
        return 0 <= position < len(self) and self[position][2] == term

    def add(self, command, index, term):
        super().add(command, index, term)
        if self.disk.base < index:
            self.disk.record_append(index, [entries.to_json((command, index, term))])

    def deleteEntriesFrom(self, position):
        self.disk.record_append(self[position][1], [])
        super().deleteEntriesFrom(position)

    def clear(self):
        super().clear()
        self.disk.record_compaction()
        self.disk.record_append(self.disk.base + 1, [])

    def deleteEntriesTo(self, position):
        self.disk.record_compaction()
        count = len(self.disk.records)
        super().deleteEntriesTo(position)
        # Workaround: the library empties the file and writes the remaining entries again. Here that is atomic.
        if "compaction_empties_journal" not in self.disk.bugs:
            del self.disk.records[count:]


class MappedFile(bytearray):
    """In place of `ResizableFile`."""

    def read(self, offset, size):
        return bytes(self[offset : offset + size])

    def write(self, offset, data):
        self[offset : offset + len(data)] = data


class NewFile:
    def __init__(self, files, path):
        self.files, self.path, self.chunks = files, path, []

    def write(self, data):
        self.chunks.append(data)

    def close(self):
        self.files[self.path] = b"".join(self.chunks)
