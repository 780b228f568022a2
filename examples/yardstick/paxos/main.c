// A key-value server with Paxos for each key: its start, its loop, its end and the command of its operator.
#include "paxos.h"
#include "sockets.h"
#include <signal.h>

static const char *const BUGS[] = {
    "counts_duplicate_replies",
    "defragment_drops_tombstones",
    "forgets_rebuild",
    "ignores_full_disk",
    "keeps_slot_map",
    "overwrites_in_place",
    "page_not_asked_again",
    "promise_not_saved",
    "receipts_not_saved",
    "request_id_from_wall_clock",
    "restart_assumes_chosen",
    "stop_refuses_proposed_update",
    NULL,
};

static volatile sig_atomic_t is_stopping;

static void stop(int number) { is_stopping = number; }

// The signal is blocked outside of the wait, which would otherwise miss one that comes just before it.
static void handle_sigterm(void) {
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigprocmask(SIG_BLOCK, &set, NULL);
    signal(SIGTERM, stop);
}

static const char *operate(struct bytes name) {
    if (!is_word(name, "DEFRAGMENT")) return NULL;
    slots_defragment();
    return "+OK";
}

int main(int count, char **arguments) {
    settings_read(count, arguments, BUGS);
    handle_sigterm();
    rebuild_start();
    slots_recover();
    int peers = peers_listen();
    clients_listen(MAX_VALUE_SIZE, proposer_add, operate);
    while (!is_stopping) {
        if (sockets_wait(peers)) peers_receive();
        rebuild_tick();
        proposer_tick();
        slots_sync();
        peers_flush();
        sockets_flush();
    }
    proposer_stop();
    sockets_flush();
    slots_close();
}
