// A thread counts ten ticks per second, and stores the count. The arguments are the last tick, and a word if it should then crash.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int doubled(int number);
static int ticks, last, crashes;
static __thread int own = 7;

static void tick(int number) {
    int twice = doubled(number);
    ticks = twice / 2;
    FILE *file = fopen("/data/ticks", "w");
    fprintf(file, "%d\n", ticks);
    fclose(file);
}

static void *count(void *unused) {
    for (own = 1; own <= last; own++) usleep(100000), tick(own);
    if (crashes) doubled(-1);
    return unused;
}

int main(int length, char **words) {
    pthread_t thread;
    last = atoi(words[1]), crashes = length > 2;
    pthread_create(&thread, NULL, count, NULL);
    return pthread_join(thread, NULL);
}
