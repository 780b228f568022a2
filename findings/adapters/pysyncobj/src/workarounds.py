"""What the adapter does about the library's defects, so that a sweep can find the next one. Each workaround has an
injected bug that switches it off, and a scenario of that name in `findings/adapters/scenarios/pysyncobj`."""

import pickle

from entries import OFFSET

BUGS = [
    "forgets_vote",  # A plain mistake of the adapter, not a defect of the library.
    "never_syncs",  # See `Node.output`.
    "compaction_empties_journal",  # See `RecordingJournal`.
    "restart_clears_journal",
    "truncates_matching_entries",
    "counts_reply_of_earlier_term",
    "last_refusal_wins",
    "chunk_commits_stale_entries",
    "installs_old_snapshot",
    "large_entry_ends_early",
]


def before_start(node):
    """The library discards a journal that does not begin at the end of the dump. So finish the compaction for it."""
    disk = node.disk
    if disk.base < disk.dump_index and "restart_clears_journal" not in node.bugs:
        disk.journal.deleteEntriesTo(disk.dump_index - 1 - disk.journal[0][1])


def filter_parts(node, peer, message, parts):
    """Returns the parts of a message that the library gets, perhaps changed."""
    if message["type"] == "AppendReply":
        return filter_reply(node, peer, message["term"], parts[0])
    if "serialized" in parts[0]:
        return filter_chunks(node, message, parts)
    if "transmission" in parts[0]:
        return parts if "large_entry_ends_early" in node.bugs else skip_known_entries(node, join_entry(parts))
    if message["type"] == "AppendEntries":
        return skip_known_entries(node, parts[0])
    return parts


def filter_reply(node, peer, term, reply):
    # The library's replies have no term. The adapter's envelope has one.
    if term != node.library.raftCurrentTerm and "counts_reply_of_earlier_term" not in node.bugs:
        return []
    # Each refusal sets the next index, so that of a later batch undoes the step back that the first one has caused.
    if reply["reset"] and "last_refusal_wins" not in node.bugs:
        reply["reset"] = reply["next_node_idx"] < node.library.next_indices.get(peer, 0)
    return [reply]


def filter_chunks(node, message, chunks):
    # A dump replaces the whole journal, even one that goes beyond it.
    if message["type"] == "InstallSnapshot" and "installs_old_snapshot" not in node.bugs:
        index = message["last_index"] + OFFSET
        if index <= node.library.raftLastApplied or node.disk.journal.has(index, message["last_term"]):
            chunks = [{**chunks[0], "serialized": None}]
    # A follower takes the commit index from each chunk, although nothing says that its log matches the leader's.
    if "chunk_commits_stale_entries" not in node.bugs:
        chunks = [{**chunk, "commit_index": 0} for chunk in chunks]
    return chunks


def join_entry(chunks):
    """The library may mark more than one chunk of a large entry as the last."""
    entry = pickle.loads(b"".join(chunk["data"] for chunk in chunks))
    return {**chunks[0], "transmission": None, "entries": [entry]}


def skip_known_entries(node, append):
    """A follower deletes all entries after the previous index, even those that match (against Raft §5.3)."""
    journal = node.disk.journal
    index, term, new = append["prevLogIdx"], append["prevLogTerm"], append["entries"]
    if index is None or not journal.has(index, term) or "truncates_matching_entries" in node.bugs:
        return [append]
    while new and journal.has(*new[0][1:]):
        _, index, term = new.pop(0)
    if not new and index < journal[-1][1]:
        return []
    return [{**append, "prevLogIdx": index, "prevLogTerm": term}]
