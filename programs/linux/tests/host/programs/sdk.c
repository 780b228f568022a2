// Sends each argument as the SDKs of Antithesis do: through the library if it exists, and otherwise through the file.
#include <assert.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

static void use_library(const char *path, char **messages) {
    void *library = dlopen(path, RTLD_NOW);
    assert(library);
    void (*send)(const char *, size_t) = dlsym(library, "fuzz_json_data");
    void (*flush)(void) = dlsym(library, "fuzz_flush");
    uint64_t (*draw)(void) = dlsym(library, "fuzz_get_random");
    _Bool (*notify)(size_t) = dlsym(library, "notify_coverage");
    assert(dlsym(library, "init_coverage_module") && dlsym(library, "__sanitizer_cov_trace_pc_guard"));
    assert(!dlsym(library, "notify_coverage_v2") && !notify(1) && draw() != draw());
    // A process that has run out of descriptors is still heard.
    assert(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, 3}) == 0);
    for (; *messages; messages++) {
        send(*messages, strlen(*messages));
        flush();
    }
    printf("library\n%lu\n", draw());
}

static void use_file(char **messages) {
    int file = open(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), O_RDWR | O_CREAT | O_TRUNC, 0644);
    assert(ftruncate(file, 0) == 0 && fchmod(file, 0) == 0 && lseek(file, 0, SEEK_END) == 0);
    for (; *messages; messages++)
        assert(pwrite(file, *messages, strlen(*messages), 0) > 0 && write(file, "\n", 1) == 1 && fsync(file) == 0);
    puts("file");
}

int main(int count, char **arguments) {
    assert(count > 1);
    const char *path = getenv("LIBRARY") ?: "/usr/lib/libvoidstar.so";
    if (access(path, F_OK) == 0) use_library(path, arguments + 1);
    else use_file(arguments + 1);
}
