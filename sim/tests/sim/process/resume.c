// A server that cannot recover if it ends while it moves its index at the start.
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

int main(void) {
    if (!access("/data/moving", F_OK)) dprintf(1, "the index is lost\n");
    close(open("/data/moving", O_CREAT | O_WRONLY, 0600));
    usleep(5000);
    unlink("/data/moving");
    return pause();
}
