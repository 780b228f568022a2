// What the files of the sharded server share. Its safety rests on these rules, and on no clock:
// - No message or answer leaves before the log is synced.
// - Each epoch of a shard has one assignment, whose members are a majority of the nodes.
// - Each member has every update that was answered, so any member can become the primary.
// - A node ignores the replication of an epoch once it knows a later one.
#pragma once
#include "clients.h"
#include "settings.h"
#include "timers.h"
#include <inttypes.h>
#include <sys/param.h>

enum { SHARD_COUNT = 4, HEARTBEAT_MS = 100, MAX_VALUE_SIZE = 20000, BATCH_SIZE = 32768 };

// A set of nodes has one bit for each.
typedef uint32_t node_set;
static inline node_set only(int node) { return 1u << node; }

struct assignment {
    uint64_t epoch;
    int primary;
    // The primary and its backups.
    node_set members;
};

// What this node has said about the assignment of the next epoch. The ballot 0 stands for none.
struct vote {
    uint64_t promised, accepted;
    struct assignment proposal;
};

// Names an update. An epoch has one primary, so two copies of a shard with the same version are equal.
struct version {
    uint64_t epoch, sequence;
};
#define VERSION_FORMAT "%" PRIu64 "@%" PRIu64
#define VERSION_VALUES(version) (version).sequence, (version).epoch

struct shard {
    int id;
    struct assignment assignment;
    struct vote vote;
    // The last update in the copy of this node.
    struct version version;
    // Whether the primary of this epoch has sent updates or chunks to this process.
    bool is_following;

    // Whether this process has become the primary in this epoch. The other fields are only for that case.
    bool is_serving;
    // It refuses requests during a handoff.
    bool is_frozen;
    // The peers that get the updates, and those of them for which an answer waits.
    node_set followers, awaited;
};
extern struct shard shards[SHARD_COUNT];
#define FOR_EACH_SHARD(shard) for (struct shard *shard = shards; shard < shards + SHARD_COUNT; shard++)

// report.c
enum level { INFO, WARN, ERROR, FATAL };

// Prints a line for the operator. FATAL also ends the process.
__attribute__((format(printf, 2, 3))) void report(enum level level, const char *format, ...);
// The result is valid until the next call.
const char *describe(struct assignment assignment);

// peers.c
enum message_type {
    HEARTBEAT, // The body has the assignments of all shards.
    FORWARD,   // request; the body is its command
    ANSWER,    // request, result, has_value; the body is the value
    REFUSED,   // request: It was not carried out.
    ABANDONED, // request: It was carried out, but may be undone.
    // The following types count only in the epoch in which they were sent.
    PREPARE,     // ballot
    PROMISE,     // ballot, vote: It is a refusal if the vote has promised another ballot.
    ACCEPT,      // ballot, vote.proposal
    ACCEPTED,    // ballot, vote: as for PROMISE
    UPDATES,     // round; version: the one before the updates in the body
    CHUNK,       // round; snapshot, offset, size
    PROGRESS,    // round; version: that of the sender's copy; snapshot, offset: the bytes that have arrived
    ASK_HANDOFF, // The sender wants to become the primary.
};

struct message {
    uint32_t type, from, shard, has_value;
    struct assignment assignment;
    uint64_t request, ballot, round, offset, size;
    int64_t result;
    struct vote vote;
    struct version version, snapshot;
};

void peers_listen(void);
void peers_tick(void);
void send_heartbeats(void);
// The peers that have been silent for too long.
node_set suspects(void);
// Sets `from`, `shard` and `assignment`. A message may be lost or late, but never arrives twice.
// One to this node arrives at once.
void send_to(int peer, const struct shard *shard, struct message message, struct bytes body);

// agreement.c
void assignments_initialize(void);
// Enters the epoch of an agreed assignment, if it is a later one.
void assignment_learn(struct shard *shard, struct assignment assignment);
// Tries until the epoch ends. A proposal can still win after it was withdrawn, or after a restart.
void propose(struct shard *shard, int primary, node_set members);
void withdraw(struct shard *shard);
bool is_proposing(const struct shard *shard);
void agreement_tick(struct shard *shard);
void on_ballot(struct shard *shard, const struct message *message);
void on_vote(struct shard *shard, const struct message *message);

// placement.c
void placement_reset(struct shard *shard);
void placement_tick(struct shard *shard);
void rebalance(void);
// Asks for the next shard that has another primary. Returns false if there is none.
bool migrate_here(void);
void begin_handoff(struct shard *shard, int target);

// primary.c
void primary_enter_epoch(struct shard *shard);
void primary_answer(struct shard *shard);
bool has_open_requests(const struct shard *shard);
void on_forward(struct shard *shard, const struct message *message, struct bytes encoded);

// replication.c
void replication_reset(struct shard *shard, int peer);
void replication_tick(struct shard *shard);
// Returns a round that no message has had yet, and makes each follower answer that one or a later one.
uint64_t request_round(struct shard *shard);
// Whether the follower has answered that round, with a copy that has this node's updates up to that sequence.
bool has_confirmed(const struct shard *shard, int peer, uint64_t round, uint64_t sequence);
void on_progress(struct shard *shard, const struct message *message);

// backup.c
void backup_reset(struct shard *shard);
void on_updates(struct shard *shard, const struct message *message, struct bytes updates);
void on_chunk(struct shard *shard, const struct message *message, struct bytes chunk);

// copy.c
struct update {
    struct version version;
    // Empty in the first update of an epoch, which changes no value.
    struct key key;
    uint64_t has_value;
};

struct shard *shard_of(const struct key *key);
struct bytes copy_value(const struct shard *shard, const struct key *key);
// These two change only the memory.
void copy_apply(struct shard *shard, struct update update, struct bytes value);
void copy_install(struct shard *shard, struct version version, struct bytes snapshot);
struct buffer copy_snapshot(const struct shard *shard);
// Whether this copy has passed through that version, and still has the updates since.
bool copy_continues(const struct shard *shard, struct version version);
struct buffer copy_updates_after(const struct shard *shard, uint64_t sequence);
bool is_same(struct version a, struct version b);
bool is_before(struct version a, struct version b);

// wal.c
struct change {
    enum { NEW_EPOCH_OR_VOTE, NEW_UPDATE, NEW_COPY } kind;
    int shard;
    // The number of the checkpoint that has this change, or that it follows.
    uint64_t generation;
    union {
        struct {
            struct assignment assignment;
            struct vote vote;
        };
        struct update update;
        struct version version;
    };
};

void change_replay(const struct change *change, struct bytes body);
void wal_recover(uint64_t generation);
void wal_save_vote(const struct shard *shard);
// These two also change the copy in memory.
void wal_update(struct shard *shard, struct update update, struct bytes value);
void wal_install(struct shard *shard, struct version version, struct bytes snapshot);
void wal_sync(void);
size_t wal_size(void);
// Empties the log, which then follows that checkpoint.
void wal_restart(uint64_t generation);

// checkpoint.c
// Also replays the log.
void checkpoint_recover(void);
void checkpoint_request(void);
void checkpoint_tick(void);

// requests.c
void requests_initialize(void);
void requests_add(struct request *request);
void requests_forward(void);
void requests_answer(void);
void on_outcome(const struct message *message, struct bytes value);
