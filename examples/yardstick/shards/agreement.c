// The epochs of a shard. A majority of all nodes agrees on each assignment, in two phases with numbered ballots.
#include "shards.h"

enum { BACKOFF_MIN_MS = 200, MAX_DOUBLINGS = 2 };

static struct proposer {
    enum { IDLE, WAITING, PREPARING, ACCEPTING } phase;
    struct assignment wanted;
    uint64_t ballot, highest_ballot;
    // The proposal of this ballot, and the earlier ballot that it comes from.
    struct vote chosen;
    node_set voters;
    int attempts;
    int64_t next_attempt_at;
} proposers[SHARD_COUNT];

static int64_t wall_clock(void) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void back_off(struct proposer *proposer, int64_t milliseconds) {
    proposer->next_attempt_at = deadline_in(milliseconds);
    if (bug("backoff_on_wall_clock")) proposer->next_attempt_at = wall_clock() + milliseconds;
}

static bool may_attempt(const struct proposer *proposer) {
    if (bug("backoff_on_wall_clock")) return proposer->next_attempt_at <= wall_clock();
    return is_due(proposer->next_attempt_at);
}

// All nodes compute the same epoch 0, in which all copies are empty.
void assignments_initialize(void) {
    FOR_EACH_SHARD(shard) {
        shard->id = shard - shards;
        shard->assignment.primary = shard->id % node_count + 1;
        for (int count = 0; !is_majority(count); count++)
            shard->assignment.members |= only((shard->id + count) % node_count + 1);
    }
}

void assignment_learn(struct shard *shard, struct assignment assignment) {
    struct assignment known = shard->assignment;
    if (assignment.epoch == known.epoch && (assignment.primary != known.primary || assignment.members != known.members))
        report(FATAL, "a peer has another assignment for this epoch: shard=%d %s", shard->id, describe(assignment));
    if (assignment.epoch <= known.epoch) return;
    report(INFO, "new epoch: shard=%d %s", shard->id, describe(assignment));
    shard->assignment = assignment;
    shard->vote = (struct vote){0};
    shard->is_following = false;
    wal_save_vote(shard);
    proposers[shard->id] = (struct proposer){0};
    back_off(&proposers[shard->id], 0);
    placement_reset(shard);
    backup_reset(shard);
    primary_enter_epoch(shard);
}

void propose(struct shard *shard, int primary, node_set members) {
    struct proposer *proposer = &proposers[shard->id];
    proposer->phase = WAITING;
    proposer->wanted = (struct assignment){shard->assignment.epoch + 1, primary, members};
    report(INFO, "proposing: shard=%d %s", shard->id, describe(proposer->wanted));
}

void withdraw(struct shard *shard) { proposers[shard->id].phase = IDLE; }

bool is_proposing(const struct shard *shard) { return proposers[shard->id].phase != IDLE; }

static void ask_all(struct shard *shard, struct message message) {
    proposers[shard->id].voters = 0;
    for (int node = 1; node <= node_count; node++) send_to(node, shard, message, NO_BYTES);
}

void agreement_tick(struct shard *shard) {
    struct proposer *proposer = &proposers[shard->id];
    if (proposer->phase == IDLE || !may_attempt(proposer)) return;
    // This node promises each of its own ballots, so it uses none again after a restart.
    uint64_t highest = MAX(proposer->highest_ballot, shard->vote.promised);
    proposer->ballot = (highest / MAX_NODES + 1) * MAX_NODES + self - 1;
    if (proposer->attempts)
        report(WARN, "no majority yet, retrying: shard=%d epoch=%" PRIu64 " attempt=%d ballot=%" PRIu64, shard->id,
               proposer->wanted.epoch, proposer->attempts + 1, proposer->ballot);
    int backoff = BACKOFF_MIN_MS << MIN(proposer->attempts, MAX_DOUBLINGS);
    back_off(proposer, backoff + random_number() % BACKOFF_MIN_MS);
    proposer->attempts++;
    proposer->phase = PREPARING;
    proposer->chosen = (struct vote){.proposal = proposer->wanted};
    ask_all(shard, (struct message){PREPARE, .ballot = proposer->ballot});
}

void on_ballot(struct shard *shard, const struct message *message) {
    if (shard->vote.promised <= message->ballot) {
        shard->vote.promised = message->ballot;
        if (message->type == ACCEPT) {
            shard->vote.accepted = message->ballot;
            shard->vote.proposal = message->vote.proposal;
        }
        wal_save_vote(shard);
    }
    struct message reply = {message->type == ACCEPT ? ACCEPTED : PROMISE, .ballot = message->ballot,
                            .vote = shard->vote};
    send_to(message->from, shard, reply, NO_BYTES);
}

void on_vote(struct shard *shard, const struct message *message) {
    struct proposer *proposer = &proposers[shard->id];
    proposer->highest_ballot = MAX(proposer->highest_ballot, message->vote.promised);
    if (proposer->phase != (message->type == PROMISE ? PREPARING : ACCEPTING)) return;
    if (message->ballot != proposer->ballot || message->vote.promised != proposer->ballot) return;
    // A proposal that a voter has accepted may be agreed already.
    bool is_later = proposer->phase == PREPARING && proposer->chosen.accepted < message->vote.accepted;
    if (is_later && !bug("overrides_accepted_proposal")) proposer->chosen = message->vote;
    proposer->voters |= only(message->from);
    if (!is_majority(__builtin_popcount(proposer->voters))) return;
    if (proposer->phase == PREPARING) {
        proposer->phase = ACCEPTING;
        ask_all(shard, (struct message){ACCEPT, .ballot = proposer->ballot, .vote = proposer->chosen});
    } else {
        assignment_learn(shard, proposer->chosen.proposal);
        send_heartbeats();
    }
}
