// What the files of the Raft server share. No message or answer leaves before the log is synced.
#pragma once
#include "clients.h"
#include "settings.h"
#include "timers.h"
#include <sys/param.h>

enum { HEARTBEAT_MS = 100, ELECTION_TIMEOUT_MIN_MS = 500, MAX_VALUE_SIZE = 20000, BATCH_SIZE = 32768 };

struct position {
    uint64_t index, term;
};

struct node {
    enum { FOLLOWER, CANDIDATE, LEADER } role;
    // 0 stands for no node.
    int leader, vote;
    uint64_t term, commit, applied;
};
extern struct node node;

// peers.c
enum message_type {
    ASK_VOTE, // position: the end of the log
    VOTE,
    APPEND,     // position: the entry before those in the body; commit, sequence
    CHUNK,      // position: that of the snapshot; offset, size, sequence
    MATCHED,    // position.index: the logs are equal up to here; sequence
    MISMATCHED, // position.index: the entry after which to try next; sequence
    RECEIVED,   // position: that of the snapshot; offset: the bytes that have arrived; sequence
    STALE,      // The receiver's term is over.
    PROPOSE,    // request; the body is its command
    ASK_READ,   // request
    READ_AT,    // request; commit: the index to wait for
};

struct message {
    uint32_t type, from;
    uint64_t term, commit, sequence, request, offset, size;
    struct position position;
};

void peers_listen(void);
// Sets `from` and `term`. A message may be lost or late, but never arrives twice. One to this node arrives at once.
void send_to(int peer, struct message message, struct bytes body);

// log.c
struct entry {
    uint64_t term, request;
    // Empty in the first entry of a leader.
    struct buffer command;
};

void log_recover(void);
// The last entry that compaction has dropped.
struct position log_base(void);
struct position log_end(void);
struct position log_position(uint64_t index);
bool log_has(struct position position);
const struct entry *log_entry(uint64_t index);
// Also drops the entries from that index on.
void log_put(struct position position, uint64_t request, struct bytes command);
void log_save_vote(void);
void log_sync(void);
// Drops the entries up to this one, or all if the log does not have it.
void log_compact(struct position position);

// election.c
void election_reset_timer(void);
void election_tick(void);
void campaign(void);
void enter_term(uint64_t term);
void follow(int leader);
void on_ask_vote(const struct message *message);
void on_vote(void);

// leader.c
struct entry_head {
    uint64_t term, request;
};

void lead(void);
void leader_tick(void);
void on_progress(const struct message *message);
void on_propose(const struct message *message, struct bytes command);
void on_ask_read(const struct message *message);

// follower.c
void on_append(const struct message *message, struct bytes entries);
void on_chunk(const struct message *message, struct bytes chunk);

// store.c
void store_recover(void);
void store_apply(void);
struct bytes store_value(const struct key *key);
struct buffer store_encode(void);
// Takes a snapshot, and keeps at most so many applied entries in the log.
void store_compact(uint64_t trailing_entries);
void store_install(struct bytes snapshot);

// requests.c
void requests_add(struct request *request);
void requests_forward(void);
void requests_answer(void);
void on_read_at(const struct message *message);
void on_applied(uint64_t request, int64_t result);
