// Two threads add to a sum in generated code, which has no sites for breakpoints. The argument says what comes between its
// load and its store: an atomic instruction, a system call, or nothing.
#include <pthread.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define LOAD "\x8b\x17"                         // mov edx, [rdi]
#define ATOMIC "\xf0\xff\x47\x04"               // lock inc dword [rdi + 4]
#define CALL "\x6a\x27\x58\x0f\x05"             // push SYS_getpid; pop rax; syscall
#define STORE "\xff\xc2\x89\x17\xc3"            // inc edx; mov [rdi], edx; ret

enum { ROUNDS = 100 };
static int words[2];
static void (*add)(int *);

static void *work(void *none) {
    for (int round = 0; round < ROUNDS; round++) {
        usleep(3500);
        add(words);
    }
    return none;
}

int main(int count, char **arguments) {
    char kind = *arguments[1], *code = mmap(0, 4096, PROT_READ | PROT_WRITE | PROT_EXEC, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    add = (void *)strcpy(code, kind == 'a' ? LOAD ATOMIC STORE : kind == 'c' ? LOAD CALL STORE : LOAD STORE);
    pthread_t other;
    pthread_create(&other, 0, work, 0);
    // The threads take turns, so that only a stall lets them meet.
    usleep(1500);
    work(0);
    pthread_join(other, 0);
    return words[0] != 2 * ROUNDS;
}
