#include "cluster.h"

#include <stdlib.h>

enum { NODES = 6, CAPACITY = 256 };

#define EACH(id, group) for (int id##_at = 0, id; (id = (group)[id##_at] - '0') > 0; id##_at++)

static const char *const ADDRESSES[NODES] = {"0", "1", "2", "3", "4", "5"};

static struct host {
    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb receive;
    raft_time now;
    char applied[CAPACITY];

    raft_term term;
    raft_id vote;
    struct raft_entry log[CAPACITY];
    size_t written, durable;
    struct raft_io_append *appends[CAPACITY];
    size_t append_count;
    struct raft_io_snapshot_put *put;
    struct raft_snapshot snapshot;

    struct link {
        struct raft_message messages[CAPACITY];
        size_t count;
    } links[NODES];
} hosts[NODES];

static struct host *host(struct raft_io *io) { return io->impl; }

static void *copy(const void *data, size_t size) { return memcpy(malloc(size), data, size); }

// The copies share one batch, as the library expects.
static struct raft_entry *copy_entries(const struct raft_entry *entries, size_t count) {
    if (count == 0) return NULL;
    struct raft_entry *copies = copy(entries, count * sizeof *entries);
    char *batch = malloc(count * CAPACITY);
    for (size_t i = 0; i < count; i++) {
        copies[i].batch = batch;
        copies[i].buf.base = memcpy(batch + i * CAPACITY, entries[i].buf.base, entries[i].buf.len);
    }
    return copies;
}

static struct raft_snapshot copy_snapshot(const struct raft_snapshot *snapshot) {
    struct raft_snapshot result = *snapshot;
    result.bufs = copy(&(struct raft_buffer){copy(snapshot->bufs->base, CAPACITY), CAPACITY}, sizeof *result.bufs);
    raft_configuration_init(&result.configuration);
    for (unsigned i = 0; i < snapshot->configuration.n; i++) {
        struct raft_server server = snapshot->configuration.servers[i];
        raft_configuration_add(&result.configuration, server.id, server.address, server.role);
    }
    return result;
}

static int io_init(struct raft_io *io, raft_id id, const char *address) { return 0; }
static raft_time io_time(struct raft_io *io) { return host(io)->now; }
static int io_random(struct raft_io *io, int min, int max) { return min; }

static int io_load(struct raft_io *io, raft_term *term, raft_id *vote, struct raft_snapshot **snapshot,
                   raft_index *first, struct raft_entry **entries, size_t *count) {
    assert(host(io)->snapshot.index == 0);
    *term = host(io)->term;
    *vote = host(io)->vote;
    *snapshot = NULL;
    *first = 1;
    *count = host(io)->written = host(io)->durable;
    *entries = copy_entries(host(io)->log, *count);
    return 0;
}

static int io_start(struct raft_io *io, unsigned interval, raft_io_tick_cb tick, raft_io_recv_cb receive) {
    host(io)->tick = tick;
    host(io)->receive = receive;
    return 0;
}

static int io_set_vote(struct raft_io *io, raft_id vote) {
    host(io)->vote = vote;
    return 0;
}

static int io_set_term(struct raft_io *io, raft_term term) {
    host(io)->term = term;
    return io_set_vote(io, 0);
}

// The callback of a successful send would only free memory.
static int io_send(struct raft_io *io, struct raft_io_send *request, const struct raft_message *message,
                   raft_io_send_cb done) {
    struct link *link = &host(io)->links[message->server_id];
    assert(link->count < CAPACITY);
    link->messages[link->count++] = *message;
    return 0;
}

static int io_append(struct raft_io *io, struct raft_io_append *request, const struct raft_entry entries[],
                     unsigned count, raft_io_append_cb done) {
    memcpy(&host(io)->log[host(io)->written], copy_entries(entries, count), count * sizeof *entries);
    host(io)->written += count;
    request->cb = done;
    host(io)->appends[host(io)->append_count++] = request;
    return 0;
}

static int io_truncate(struct raft_io *io, raft_index from) {
    host(io)->written = from - 1;
    if (from <= host(io)->durable) host(io)->durable = from - 1;
    return 0;
}

static int io_snapshot_put(struct raft_io *io, unsigned trailing, struct raft_io_snapshot_put *request,
                           const struct raft_snapshot *snapshot, raft_io_snapshot_put_cb done) {
    host(io)->snapshot = copy_snapshot(snapshot);
    host(io)->put = request;
    request->cb = done;
    return 0;
}

static int io_snapshot_get(struct raft_io *io, struct raft_io_snapshot_get *request, raft_io_snapshot_get_cb done) {
    struct raft_snapshot snapshot = copy_snapshot(&host(io)->snapshot);
    done(request, copy(&snapshot, sizeof snapshot), 0);
    return 0;
}

static int fsm_apply(struct raft_fsm *fsm, const struct raft_buffer *command, void **result) {
    strncat(fsm->data, command->base, 1);
    return 0;
}

static int fsm_snapshot(struct raft_fsm *fsm, struct raft_buffer **buffers, unsigned *count) {
    *buffers = copy(&(struct raft_buffer){copy(fsm->data, CAPACITY), CAPACITY}, sizeof **buffers);
    *count = 1;
    return 0;
}

static int fsm_restore(struct raft_fsm *fsm, struct raft_buffer *state) {
    strcpy(fsm->data, state->base);
    return 0;
}

void start(const char *voters, const char *standbys) {
    struct raft_configuration founders;
    raft_configuration_init(&founders);
    EACH (id, voters) raft_configuration_add(&founders, id, ADDRESSES[id], RAFT_VOTER);
    EACH (id, standbys) raft_configuration_add(&founders, id, ADDRESSES[id], RAFT_STANDBY);
    struct raft_entry first = {.term = 1, .type = RAFT_CHANGE};
    raft_configuration_encode(&founders, &first.buf);
    for (unsigned id = 1; id <= founders.n; id++) {
        hosts[id] = (struct host){.now = 1000, .term = 1, .log = {first}, .durable = 1};
        restart(id);
    }
}

void restart(int id) {
    struct host *host = &hosts[id];
    host->io = (struct raft_io){
        .version = 1,
        .impl = host,
        .init = io_init,
        .load = io_load,
        .start = io_start,
        .set_term = io_set_term,
        .set_vote = io_set_vote,
        .send = io_send,
        .append = io_append,
        .truncate = io_truncate,
        .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get,
        .time = io_time,
        .random = io_random,
    };
    host->fsm = (struct raft_fsm){1, host->applied, fsm_apply, fsm_snapshot, fsm_restore, NULL, NULL};
    host->applied[0] = '\0';
    host->append_count = 0;
    reconnect(id);
    assert(raft_init(node(id), &host->io, &host->fsm, id, ADDRESSES[id]) == 0);
    assert(raft_start(node(id)) == 0);
}

struct raft *node(int id) { return &hosts[id].raft; }

void heartbeat(int id) {
    hosts[id].now += node(id)->heartbeat_timeout;
    hosts[id].tick(&hosts[id].io);
}

void time_out(int id) {
    hosts[id].now += 2 * node(id)->election_timeout;
    hosts[id].tick(&hosts[id].io);
}

void sync_disk(int id) {
    struct host *host = &hosts[id];
    host->durable = host->written;
    for (size_t i = 0; i < host->append_count; i++) host->appends[i]->cb(host->appends[i], 0);
    if (host->put) host->put->cb(host->put, 0);
    host->append_count = 0;
    host->put = NULL;
}

void deliver(int from, int to) {
    struct link *link = &hosts[from].links[to];
    for (size_t i = 0; i < link->count; i++) {
        struct raft_message *message = &link->messages[i];
        struct raft_append_entries *append = &message->append_entries;
        if (message->type == RAFT_IO_APPEND_ENTRIES) append->entries = copy_entries(append->entries, append->n_entries);
        message->server_id = from;
        message->server_address = ADDRESSES[from];
        hosts[to].receive(&hosts[to].io, message);
    }
    link->count = 0;
}

void reconnect(int id) {
    for (int other = 0; other < NODES; other++) hosts[id].links[other].count = hosts[other].links[id].count = 0;
}

void settle(const char *group) {
    for (size_t delivered = 1; delivered > 0;) {
        delivered = 0;
        EACH (from, group) {
            sync_disk(from);
            EACH (to, group) {
                delivered += hosts[from].links[to].count;
                deliver(from, to);
            }
        }
    }
}

void replicate(const char *group) {
    for (int round = 0; round < 5; round++) {
        heartbeat(group[0] - '0');
        settle(group);
    }
}

void elect(const char *group) {
    int candidate = group[0] - '0';
    // A node refuses to vote while it knows a leader.
    EACH (id, group) {
        raft_id leader;
        const char *address;
        while (raft_leader(node(id), &leader, &address), leader != 0) time_out(id);
        reconnect(id);
    }
    for (int attempt = 0; raft_state(node(candidate)) != RAFT_LEADER; attempt++) {
        assert(attempt < 5);
        time_out(candidate);
        EACH (id, group) deliver(candidate, id);
        EACH (id, group) deliver(id, candidate);
    }
}

void propose(int id, char command) {
    struct raft_buffer buffer = {memset(malloc(8), command, 8), 8};
    assert(raft_apply(node(id), malloc(sizeof(struct raft_apply)), &buffer, 1, NULL) == 0);
}

void assign(int leader, int id, int role) {
    assert(raft_assign(node(leader), malloc(sizeof(struct raft_change)), id, role, NULL) == 0);
}

bool has_applied(int id, const char *commands) { return strcmp(hosts[id].applied, commands) == 0; }

int role_in(const struct raft_configuration *configuration, raft_id id) {
    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id == id) return configuration->servers[i].role;
    }
    return -1;
}
