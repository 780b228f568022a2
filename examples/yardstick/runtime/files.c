#include "files.h"
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

static void folder_sync(void) {
    int folder = open(".", O_RDONLY | O_DIRECTORY);
    if (folder < 0 || fsync(folder)) err(1, "sync the folder");
    close(folder);
}

int file_open(const char *name) {
    int file = open(name, O_RDWR | O_CREAT, 0600);
    if (file < 0) err(1, "open %s", name);
    folder_sync();
    return file;
}

bool file_write(int file, size_t offset, struct bytes bytes) {
    for (size_t done = 0; done < bytes.size;) {
        ssize_t written = pwrite(file, bytes.at + done, bytes.size - done, offset + done);
        if (written < 0) return false;
        done += written;
    }
    return true;
}

struct buffer file_recover(const char *name) {
    struct buffer content = {0};
    int file = open(name, O_RDWR);
    if (file < 0 && errno == ENOENT) return content;
    if (file < 0) err(1, "open %s", name);
    char block[65536];
    for (ssize_t size; (size = read(file, block, sizeof block));) {
        if (size < 0) err(1, "read %s", name);
        append(&content, (struct bytes){block, size});
    }
    // After a failed sync, the cache has pages that reach the disk only if they are written again.
    if (!file_write(file, 0, view(content)) || fsync(file)) err(1, "write %s", name);
    close(file);
    return content;
}

void file_replace(const char *name, struct bytes content) {
    char temporary[64];
    snprintf(temporary, sizeof temporary, "%s.new", name);
    int file = open(temporary, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    if (file < 0 || !file_write(file, 0, content) || fsync(file) || rename(temporary, name)) err(1, "replace %s", name);
    close(file);
    folder_sync();
}
