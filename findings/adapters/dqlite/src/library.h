// The library's header, its memory, and questions about `struct raft` for which it has no function.
#pragma once

extern "C" {
#include <raft.h>
}

#include <cstdlib>
#include <cstring>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_set>

// The library's log begins with a bootstrap entry 1@1, which holds the founders. It stands for the simulator's empty
// log 0@0, so each index and term is higher by this much in the library. Only `json.h` converts.
constexpr raft_index BOOTSTRAP = 1;

// All memory that the library has allocated for one node. A crashed node runs no code, not even `raft_close`.
class Heap {
  public:
    Heap() = default;
    Heap(const Heap &) = delete;
    ~Heap() {
        for (void *block : blocks) std::free(block);
    }

    void select() { raft_heap_set(&functions); }

  private:
    static void *keep(void *heap, void *block) { return *static_cast<Heap *>(heap)->blocks.insert(block).first; }
    static void *release(void *heap, void *block) {
        static_cast<Heap *>(heap)->blocks.erase(block);
        return block;
    }

    std::unordered_set<void *> blocks;
    raft_heap functions{
        this,
        [](void *heap, size_t size) { return keep(heap, std::calloc(1, size)); },
        [](void *heap, void *block) { std::free(release(heap, block)); },
        [](void *heap, size_t count, size_t size) { return keep(heap, std::calloc(count, size)); },
        [](void *heap, void *block, size_t size) { return keep(heap, std::realloc(release(heap, block), size)); },
        nullptr, // Only the backend for libuv asks for aligned memory.
        nullptr,
    };
};

template <class T> T *allocate(size_t count = 1) { return static_cast<T *>(raft_calloc(count, sizeof(T))); }

inline raft_buffer to_buffer(std::string_view bytes) {
    return {std::memcpy(raft_malloc(bytes.size()), bytes.data(), bytes.size()), bytes.size()};
}

inline std::string_view bytes_of(const raft_buffer &buffer) { return {static_cast<char *>(buffer.base), buffer.len}; }

inline void expect_ok(int status) {
    if (status != 0) throw std::runtime_error(raft_strerror(status));
}

// 0 if the log in memory has no such entry.
inline raft_term term_at(raft &library, raft_index index) {
    const raft_log &log = library.log;
    if (index == log.snapshot.last_index) return log.snapshot.last_term;
    if (index <= log.offset || raft_last_index(&library) < index) return 0;
    return log.entries[(log.front + index - log.offset - 1) % log.size].term;
}

inline raft_server *find_server(const raft &library, raft_id id) {
    for (unsigned i = 0; i < library.configuration.n; i++) {
        if (library.configuration.servers[i].id == id) return &library.configuration.servers[i];
    }
    return nullptr;
}

inline bool is_voter(const raft &library, raft_id id) {
    const raft_server *server = find_server(library, id);
    return server && server->role == RAFT_VOTER;
}

// Of a follower or a candidate.
inline raft_time election_timeout(const raft &library) {
    return library.state == RAFT_FOLLOWER ? library.follower_state.randomized_election_timeout
                                          : library.candidate_state.randomized_election_timeout;
}
