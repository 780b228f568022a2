// A configuration, in the forms of the library and of the simulator.
#pragma once

#include "json.h"

#include <map>

struct Configuration {
    std::map<raft_id, int> roles;

    static Configuration from_library(const raft_configuration &servers) {
        Configuration result;
        for (unsigned i = 0; i < servers.n; i++) result.roles[servers.servers[i].id] = servers.servers[i].role;
        return result;
    }

    raft_configuration to_library() const {
        raft_configuration result;
        raft_configuration_init(&result);
        for (auto [id, role] : roles) expect_ok(raft_configuration_add(&result, id, std::to_string(id).c_str(), role));
        return result;
    }

    // The library exports only its encoder. The format is a version byte, a count, and for each server its id, address
    // and role. Numbers have 8 bytes, little-endian.
    static Configuration from_entry(const raft_buffer &buffer) {
        const char *cursor = static_cast<char *>(buffer.base) + 1;
        auto next_number = [&] {
            uint64_t value = 0;
            for (int shift = 0; shift < 64; shift += 8) value |= uint64_t{static_cast<uint8_t>(*cursor++)} << shift;
            return value;
        };
        Configuration result;
        for (uint64_t count = next_number(); count > 0; count--) {
            raft_id id = next_number();
            cursor += std::strlen(cursor) + 1;
            result.roles[id] = *cursor++;
        }
        return result;
    }

    raft_buffer to_entry() const {
        raft_configuration servers = to_library();
        raft_buffer result;
        expect_ok(raft_configuration_encode(&servers, &result));
        raft_configuration_close(&servers);
        return result;
    }

    // A spare gets no entries, so it is no member for the simulator. Spares are stored beside the membership.
    static Configuration read(const Json &membership, std::string_view spares) {
        Configuration result;
        for (const Json &id : membership["voters"].GetArray()) result.roles[number(id)] = RAFT_VOTER;
        if (has(membership, "learners")) {
            for (const Json &id : membership["learners"].GetArray()) result.roles[number(id)] = RAFT_STANDBY;
        }
        for (size_t i = 0; i < spares.size(); i += 4) {
            result.roles[std::stoul(std::string(spares.substr(i, 4)), nullptr, 16)] = RAFT_SPARE;
        }
        return result;
    }

    void write_membership(JsonWriter &out) const {
        out.key("membership").begin_object();
        for (auto [name, wanted] : {std::pair{"voters", RAFT_VOTER}, std::pair{"learners", RAFT_STANDBY}}) {
            out.key(name).begin_array();
            for (auto [id, role] : roles) {
                if (role == wanted) out.number(id);
            }
            out.end_array();
        }
        out.end_object();
    }

    // Four hexadecimal digits for each.
    std::string spares() const {
        std::string result;
        for (auto [id, role] : roles) {
            char digits[17];
            if (role == RAFT_SPARE) result.append(digits, std::snprintf(digits, sizeof digits, "%04llx", id));
        }
        return result;
    }
};
