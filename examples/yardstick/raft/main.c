// A key-value server with Raft: its start, its loop and the commands of its operator.
#include "raft.h"
#include "sockets.h"

static const char *const BUGS[] = {
    "acknowledges_before_sync",
    "commits_earlier_term",
    "compacts_before_snapshot",
    "forwards_again",
    "ignores_failed_sync",
    "keeps_torn_tail",
    "late_reply_confirms_read",
    "longest_log_wins",
    "reads_before_own_commit",
    "snapshot_keeps_deleted_keys",
    "transfer_never_restarts",
    "vote_not_saved",
    NULL,
};

struct node node;

static const char *operate(struct bytes name) {
    if (is_word(name, "LEADS")) return node.role == LEADER ? "+OK" : "-ERR not the leader";
    if (is_word(name, "CAMPAIGN")) campaign();
    else if (is_word(name, "COMPACT")) store_compact(0);
    else return NULL;
    return "+OK";
}

int main(int count, char **arguments) {
    settings_read(count, arguments, BUGS);
    log_recover();
    store_recover();
    peers_listen();
    clients_listen(MAX_VALUE_SIZE, requests_add, operate);
    election_reset_timer();
    for (;;) {
        sockets_wait(-1);
        election_tick();
        requests_forward();
        if (bug("acknowledges_before_sync")) sockets_flush();
        log_sync();
        if (node.role == LEADER) leader_tick();
        store_apply();
        requests_answer();
        sockets_flush();
    }
}
