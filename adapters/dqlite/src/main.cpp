// dqlite's Raft library as a program that speaks Seaworthy's process protocol (docs/process-protocol.md).

#include "node.h"

#include <iostream>

static void hello(JsonWriter &out) {
    out.begin_object().number("protocol", 1).text("name", "dqlite").number("min_voters", MIN_VOTERS);
    out.key("features").begin_array().text("persisted").text("pre_vote").text("check_quorum").text("snapshots");
    out.text("learners").text("membership_changes").text("transfers").end_array();
    out.key("bugs").begin_array();
    for (std::string_view bug : BUGS) out.text(bug);
    out.end_array().end_object();
}

static void answer(std::map<raft_id, Node> &nodes, const Json &input, JsonWriter &out) {
    std::string_view type = text(input["type"]);
    if (type == "hello") return hello(out);
    if (type == "reset") {
        nodes.clear();
        out.begin_object().end_object();
        return;
    }
    raft_id id = number(input["node"]);
    if (type == "start") {
        nodes.erase(id);
        nodes.try_emplace(id, input);
    }
    nodes.at(id).step(input, out);
}

int main() {
    std::ios::sync_with_stdio(false);
    std::map<raft_id, Node> nodes;
    JsonWriter out;
    for (std::string line; std::getline(std::cin, line);) {
        try {
            rapidjson::Document input;
            answer(nodes, input.ParseInsitu(line.data()), out.clear());
        } catch (const std::exception &error) {
            out.clear().begin_object().text("error", error.what()).end_object();
        }
        std::cout << out.result() << std::endl;
    }
}
