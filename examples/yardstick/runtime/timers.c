#include "timers.h"
#include <err.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/random.h>

enum { MAX_WAIT_MS = 60000 };
static int64_t woke_at, wake_at;

static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000 + time.tv_nsec / 1000000;
}

int64_t deadline_in(int64_t milliseconds) {
    int64_t deadline = now() + milliseconds;
    wake_at = MIN(wake_at, deadline);
    return deadline;
}

bool is_due(int64_t deadline) {
    if (deadline <= woke_at) return true;
    wake_at = MIN(wake_at, deadline);
    return false;
}

uint64_t random_number(void) {
    static unsigned short state[3];
    static bool is_seeded;
    if (!is_seeded && getrandom(state, sizeof state, 0) != sizeof state) err(1, "getrandom");
    is_seeded = true;
    uint64_t high = nrand48(state);
    return high << 31 | nrand48(state);
}

struct timespec timers_before_wait(void) {
    int64_t wait = wake_at - now();
    return wait < 0 ? (struct timespec){0} : (struct timespec){wait / 1000, wait % 1000 * 1000000};
}

void timers_after_wait(void) {
    woke_at = now();
    wake_at = woke_at + MAX_WAIT_MS;
}
