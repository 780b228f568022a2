// A server with code for each kind of row in a report of coverage. With an argument, it prints a checksum of its own code.
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#define SEPARATE __attribute__((noinline))

volatile int state;

// Only its inlined copy runs.
void inlined(void) { state += 1; }

SEPARATE void periodic_job(void) { state += 2; }

SEPARATE void in_child(void) { state += 3; }

SEPARATE void recover(void) { state += 4; }

SEPARATE void send_snapshot(void) {
    for (int part = 0; part < state; part++) printf("sends part %d\n", part); // never
}

SEPARATE void small(void) { state += 5; }

static void *work(void *unused) {
    for (int round = 0; round < 10; round++) {
        __atomic_fetch_add(&state, 1, __ATOMIC_SEQ_CST); // always
        usleep(100000);
    }
    return unused;
}

int main(int count, char **arguments) {
    unsigned sum = 0;
    for (int byte = 0; 1 < count && byte < 8; byte++) sum += ((volatile unsigned char *)small)[byte];
    printf("%s has the checksum %u\n", arguments[0], sum);
    // The kernel reads code here.
    if (write(open("/tmp/code", O_CREAT | O_WRONLY, 0600), (void *)send_snapshot, 32) != 32) return 1;
    inlined();
    if (open("/data/started", O_CREAT | O_EXCL, 0600) < 0) recover();
    if (fork() == 0) in_child(), _exit(0);
    wait(0);
    pthread_t thread;
    pthread_create(&thread, 0, work, 0);
    work(0);
    periodic_job();
    return pthread_join(thread, 0);
}
