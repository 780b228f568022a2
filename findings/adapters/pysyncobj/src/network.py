"""The library's messages in the form of the simulator."""

import json

from pysyncobj.transport import Transport

from entries import OFFSET


class Network(Transport):
    """A message of the simulator has `parts`, which are messages of the library. The chunks of a dump or of a large
    entry travel as parts of one message, because TCP cannot lose one from the middle."""

    def __init__(self, journal, on_busy_wait):
        super().__init__(None, None, [])
        self.journal = journal
        self.on_busy_wait = on_busy_wait
        self.sends = []

    def connect(self, peer):
        self._onNodeConnected(peer)

    def deliver(self, peer, message):
        self._onMessageReceived(peer, message)

    def send(self, peer, message):
        part = convert_bytes(message, bytes.hex)
        if continues_transmission(message):
            self.sends[-1]["parts"].append(part)
        else:
            term = self.journal.getCurrentTerm()
            self.sends.append({"to": peer.id, "term": term, **describe(message), "parts": [part]})
        if message.get("serialized") and message["serialized"][2]:
            dump = json.loads(b"".join(chunk["serialized"][0] for chunk in unpack(self.sends[-1])))
            self.sends[-1].update(last_index=dump["index"] - OFFSET, last_term=dump["entries"][1]["term"])
        if "serialized" in message and message["serialized"] is None:
            self.on_busy_wait()
        return True


def unpack(message):
    return [convert_bytes(part, bytes.fromhex) for part in message["parts"]]


def continues_transmission(message):
    if message.get("serialized"):
        _data, is_first, _is_last = message["serialized"]
        return not is_first
    return message.get("transmission", "start") != "start"


def convert_bytes(message, convert):
    if message.get("entries"):
        return {**message, "entries": [(convert(command), index, term) for command, index, term in message["entries"]]}
    if message.get("serialized"):
        data, is_first, is_last = message["serialized"]
        return {**message, "serialized": (convert(data), is_first, is_last)}
    if "data" in message:
        return {**message, "data": convert(message["data"])}
    return message


def describe(message):
    """The fields that checkers and traces read."""
    kind = message["type"]
    if kind == "next_node_idx":
        matched = message["next_node_idx"] - 1 - OFFSET
        return {"type": "AppendReply", "success": message["success"], "match_index": matched}
    if kind == "request_vote":
        index, term = message["last_log_index"] - OFFSET, message["last_log_term"]
        return {"type": "RequestVote", "last_index": index, "last_term": term}
    if kind == "response_vote":
        return {"type": "VoteReply", "granted": True}
    if kind == "timeout_now":
        return {"type": "TimeoutNow"}
    if message.get("serialized"):
        return {"type": "InstallSnapshot"}
    if message.get("prevLogIdx") is None:
        return {"type": "AppendEntries"}
    index, term = message["prevLogIdx"] - OFFSET, message["prevLogTerm"]
    count = len(message["entries"]) if "entries" in message else 1
    return {"type": "AppendEntries", "prev_index": index, "prev_term": term, "entries": count}
