// dqlite's Raft library as a program that speaks Seaworthy's process protocol (docs/process-protocol.md).

#include "node.h"

#include <iostream>

static void hello(JsonWriter &out) {
    out.begin_object().number("protocol", 1).text("name", "dqlite").number("min_voters", MIN_VOTERS);
    out.key("features").begin_array().text("persisted").text("pre_vote").text("check_quorum").text("snapshots");
    out.text("learners").text("membership_changes").text("transfers").end_array();
    out.key("bugs").begin_array();
    for (std::string_view bug : BUGS) out.text(bug);
    out.end_array().flag("batches", true).end_object();
}

static void answer(std::map<uint64_t, std::map<raft_id, Node>> &runs, const Json &input, JsonWriter &out) {
    std::string_view type = text(input["type"]);
    if (type == "hello") return hello(out);
    if (type == "flush") {
        out.begin_object().flag("flushed", true).end_object();
        return;
    }
    uint64_t run = has(input, "run") ? number(input["run"]) : 0;
    if (type == "reset") {
        runs.erase(run);
        out.begin_object().end_object();
        return;
    }
    auto &nodes = runs[run];
    raft_id id = number(input["node"]);
    if (type == "start") {
        nodes.erase(id);
        nodes.try_emplace(id, input);
    }
    nodes.at(id).step(input, out);
}

int main() {
    std::ios::sync_with_stdio(false);
    std::cin.tie(nullptr);
    std::map<uint64_t, std::map<raft_id, Node>> runs;
    JsonWriter out;
    for (std::string line; std::getline(std::cin, line);) {
        bool is_in_batch = false;
        try {
            rapidjson::Document input;
            is_in_batch = has(input.ParseInsitu(line.data()), "run");
            answer(runs, input, out.clear());
        } catch (const std::exception &error) {
            out.clear().begin_object().text("error", error.what()).end_object();
        }
        std::cout << out.result() << '\n';
        if (!is_in_batch) std::cout.flush();
    }
}
