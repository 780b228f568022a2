// A server that cannot recover if it ends in the middle of its fourth start. Its argument says how it shows that moment.
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

__attribute__((noinline)) static void move_index(const char *sign) {
    close(open("/data/moving", O_CREAT | O_WRONLY, 0600));
    if (!strcmp(sign, "line")) dprintf(1, "moves the index\n");
    if (!strcmp(sign, "mark")) dprintf(open("/proc/seaworthy", O_WRONLY), "mark moves the index\n");
    usleep(5000);
    unlink("/data/moving");
}

int main(int count, char **arguments) {
    if (!access("/data/moving", F_OK)) dprintf(1, "the index is lost\n");
    int starts = open("/data/starts", O_CREAT | O_WRONLY | O_APPEND, 0600);
    if (write(starts, ".", 1) == 1 && lseek(starts, 0, SEEK_END) == 4) move_index(arguments[count - 1]);
    return sleep(100000);
}
