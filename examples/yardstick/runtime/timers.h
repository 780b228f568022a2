// Deadlines in milliseconds of the monotonic clock. The next wait of the event loop ends at the earliest
// future deadline that was made or tested since the last one.
#pragma once
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

int64_t deadline_in(int64_t milliseconds);
bool is_due(int64_t deadline);
uint64_t random_number(void);

// For the event loop.
struct timespec timers_before_wait(void);
void timers_after_wait(void);
