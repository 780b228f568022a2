// The library's entries and messages as JSON.
#pragma once

#include "configuration.h"

inline void write_entries(JsonWriter &out, const raft_entry *entries, unsigned count) {
    out.key("entries").begin_array();
    for (const raft_entry *entry = entries; entry != entries + count; entry++) {
        out.begin_object().shifted("term", entry->term);
        if (entry->type == RAFT_CHANGE) {
            Configuration configuration = Configuration::from_entry(entry->buf);
            configuration.write_membership(out.text("data", configuration.spares()));
        } else {
            out.text("data", entry->type == RAFT_COMMAND ? bytes_of(entry->buf) : "");
        }
        out.end_object();
    }
    out.end_array();
}

inline raft_entry read_entry(const Json &entry) {
    raft_term term = shifted(entry["term"]);
    std::string_view data = text(entry["data"]);
    if (has(entry, "membership")) {
        return {term, RAFT_CHANGE, Configuration::read(entry["membership"], data).to_entry(), nullptr};
    }
    if (data.empty()) return {term, RAFT_BARRIER, to_buffer(std::string(8, '\0')), nullptr};
    return {term, RAFT_COMMAND, to_buffer(data), nullptr};
}

// The library expects the data of all entries of a message in one allocation.
inline raft_entry *read_batch(const Json &list) {
    if (list.Empty()) return nullptr;
    raft_entry *entries = allocate<raft_entry>(list.Size());
    std::string bytes;
    for (unsigned i = 0; i < list.Size(); i++) {
        entries[i] = read_entry(list[i]);
        bytes += bytes_of(entries[i].buf);
        raft_free(entries[i].buf.base);
    }
    char *batch = static_cast<char *>(to_buffer(bytes).base);
    for (size_t i = 0, offset = 0; i < list.Size(); offset += entries[i++].buf.len) {
        entries[i].batch = batch;
        entries[i].buf.base = batch + offset;
    }
    return entries;
}

inline void write_message(JsonWriter &out, const raft_message &message) {
    out.number("to", message.server_id);
    if (message.type == RAFT_IO_APPEND_ENTRIES) {
        const auto &append = message.append_entries;
        out.text("type", "AppendEntries").shifted("term", append.term).shifted("commit", append.leader_commit);
        // The simulator has no number for the place before the bootstrap entry.
        if (append.prev_log_index != 0) {
            out.shifted("prev_index", append.prev_log_index).shifted("prev_term", append.prev_log_term);
        }
        write_entries(out, append.entries, append.n_entries);
    } else if (message.type == RAFT_IO_APPEND_ENTRIES_RESULT) {
        const auto &reply = message.append_entries_result;
        out.text("type", "AppendReply").shifted("term", reply.term).flag("success", reply.rejected == 0);
        if (reply.last_log_index != 0) out.shifted("match_index", reply.last_log_index);
        if (reply.rejected != 0) out.shifted("rejected", reply.rejected);
    } else if (message.type == RAFT_IO_REQUEST_VOTE) {
        const auto &request = message.request_vote;
        out.text("type", request.pre_vote ? "PreVote" : "RequestVote").shifted("term", request.term);
        out.shifted("last_index", request.last_log_index).shifted("last_term", request.last_log_term);
        out.flag("disrupt_leader", request.disrupt_leader);
    } else if (message.type == RAFT_IO_REQUEST_VOTE_RESULT) {
        const auto &reply = message.request_vote_result;
        out.text("type", reply.pre_vote == raft_tribool_true ? "PreVoteReply" : "VoteReply");
        out.shifted("term", reply.term).flag("granted", reply.vote_granted);
    } else if (message.type == RAFT_IO_INSTALL_SNAPSHOT) {
        const auto &install = message.install_snapshot;
        Configuration configuration = Configuration::from_library(install.conf);
        out.text("type", "InstallSnapshot").shifted("term", install.term).text("data", bytes_of(install.data));
        out.shifted("last_index", install.last_index).shifted("last_term", install.last_term);
        out.shifted("configuration_index", install.conf_index).text("spares", configuration.spares());
        configuration.write_membership(out);
    } else {
        const auto &request = message.timeout_now;
        out.text("type", "TimeoutNow").shifted("term", request.term);
        out.shifted("last_index", request.last_log_index).shifted("last_term", request.last_log_term);
    }
}

inline raft_message read_message(const Json &json, raft_id from) {
    auto field = [&](const char *name) { return has(json, name) ? shifted(json[name]) : 0; };
    std::string_view type = text(json["type"]);
    raft_term term = field("term");
    raft_message message{};
    message.server_id = from;
    message.server_address = ""; // Messages are routed by id.
    if (type == "AppendEntries") {
        const Json &list = json["entries"];
        message.type = RAFT_IO_APPEND_ENTRIES;
        message.append_entries = {
            term, field("prev_index"), field("prev_term"), field("commit"), read_batch(list), list.Size()};
    } else if (type == "AppendReply") {
        message.type = RAFT_IO_APPEND_ENTRIES_RESULT;
        message.append_entries_result = {term, field("rejected"), field("match_index")};
    } else if (type == "RequestVote" || type == "PreVote") {
        bool disrupts = has(json, "disrupt_leader") && json["disrupt_leader"].GetBool();
        message.type = RAFT_IO_REQUEST_VOTE;
        message.request_vote = {term, from, field("last_index"), field("last_term"), disrupts, type == "PreVote"};
    } else if (type == "VoteReply" || type == "PreVoteReply") {
        message.type = RAFT_IO_REQUEST_VOTE_RESULT;
        message.request_vote_result = {term, json["granted"].GetBool(), TO_RAFT_TRIBOOL(type == "PreVoteReply")};
    } else if (type == "InstallSnapshot") {
        raft_configuration servers = Configuration::read(json["membership"], text(json["spares"])).to_library();
        raft_buffer data = to_buffer(text(json["data"]));
        message.type = RAFT_IO_INSTALL_SNAPSHOT;
        message.install_snapshot = {term,    field("last_index"),          field("last_term"),
                                    servers, field("configuration_index"), data};
    } else {
        message.type = RAFT_IO_TIMEOUT_NOW;
        message.timeout_now = {term, field("last_index"), field("last_term")};
    }
    return message;
}
