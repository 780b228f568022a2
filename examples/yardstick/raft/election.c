// Terms and votes (Raft §5.2).
#include "raft.h"

static int64_t deadline;
static int votes;

void election_reset_timer(void) {
    deadline = deadline_in(ELECTION_TIMEOUT_MIN_MS + random_number() % ELECTION_TIMEOUT_MIN_MS);
}

void election_tick(void) {
    if (node.role != LEADER && is_due(deadline)) campaign();
}

void campaign(void) {
    enter_term(node.term + 1);
    node.role = CANDIDATE;
    node.vote = self;
    votes = 1;
    log_save_vote();
    election_reset_timer();
    for (int peer = 1; peer <= node_count; peer++)
        if (peer != self) send_to(peer, (struct message){ASK_VOTE, .position = log_end()}, NO_BYTES);
}

void enter_term(uint64_t term) {
    if (node.role == LEADER) election_reset_timer();
    node.term = term;
    node.role = FOLLOWER;
    node.leader = node.vote = 0;
    log_save_vote();
}

void follow(int leader) {
    node.role = FOLLOWER;
    node.leader = leader;
    election_reset_timer();
}

static bool is_up_to_date(struct position other) {
    struct position own = log_end();
    if (bug("longest_log_wins") && own.index != other.index) return own.index < other.index;
    return own.term == other.term ? own.index <= other.index : own.term < other.term;
}

void on_ask_vote(const struct message *message) {
    if (node.vote || !is_up_to_date(message->position)) return;
    node.vote = message->from;
    if (!bug("vote_not_saved")) log_save_vote();
    election_reset_timer();
    send_to(message->from, (struct message){.type = VOTE}, NO_BYTES);
}

void on_vote(void) {
    if (node.role == CANDIDATE && is_majority(++votes)) lead();
}
