// Usage: share first|second FOLDER
// Two programs use one folder at once. The first prints what it sees, which does not depend on their timing.
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/inotify.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define ROUNDS 20
#define MUST(condition) ((condition) ? (void)0 : (printf("= failed in line %d: %m\n", __LINE__), exit(1)))
#define SHOW(format, ...) (is_first ? printf("= " format "\n", __VA_ARGS__) : 0)

static int is_first;

// Waits until the other program has called it as often.
static void meet(void) {
    static int meetings;
    char own[32], other[32];
    sprintf(own, "meeting.%d.%d", ++meetings, is_first);
    sprintf(other, "meeting.%d.%d", meetings, !is_first);
    MUST(mkdir(own, 0777) == 0);
    while (access(other, F_OK) != 0) usleep(5000);
}

static int open_file(const char *path, int flags) {
    int file = open(path, O_RDWR | O_CREAT | flags, 0666);
    MUST(0 <= file);
    return file;
}

static void append(const char *path, const char *text) {
    int file = open_file(path, O_APPEND);
    MUST(write(file, text, strlen(text)) == (ssize_t)strlen(text));
    close(file);
}

static const char *rest_of(int file) {
    static char text[256];
    ssize_t length = read(file, text, sizeof text - 1);
    text[length < 0 ? 0 : length] = 0;
    return length < 0 ? "nothing" : text;
}

static int lock_byte(int file, int command, short type, int byte) {
    return fcntl(file, command, &(struct flock){.l_type = type, .l_start = byte, .l_len = 1});
}

static void with_flock(int file, int takes) { MUST(flock(file, takes ? LOCK_EX : LOCK_UN) == 0); }
static void with_fcntl(int file, int takes) { MUST(lock_byte(file, F_SETLKW, takes ? F_WRLCK : F_UNLCK, 0) == 0); }
static void with_ofd(int file, int takes) { MUST(lock_byte(file, F_OFD_SETLKW, takes ? F_WRLCK : F_UNLCK, 0) == 0); }

static void with_mkdir(int unused, int takes) {
    while ((takes ? mkdir("lock", 0777) : rmdir("lock")) != 0) usleep(1000);
}

static void with_new_file(int unused, int takes) {
    while ((takes ? close(open("lock", O_CREAT | O_EXCL, 0666)) : unlink("lock")) != 0) usleep(1000);
}

static void count(const char *name, void (*lock)(int, int)) {
    int file = open_file(name, 0), value = 0;
    meet();
    for (int round = 0; round < ROUNDS; round++) {
        lock(file, 1);
        MUST(0 <= pread(file, &value, sizeof value, 0));
        value++;
        usleep(200);
        MUST(pwrite(file, &value, sizeof value, 0) == sizeof value);
        lock(file, 0);
        append("log", "x");
    }
    meet();
    MUST(pread(file, &value, sizeof value, 0) == sizeof value);
    SHOW("%s: %d", name, value);
}

static void spool(void) {
    mkdir("spool", 0777);
    int sum = 0;
    for (int done = 0; done < ROUNDS; usleep(1000)) {
        char text[300];
        if (!is_first) {
            sprintf(text, "%d", ++done);
            append("unfinished", text);
            sprintf(text, "spool/%d", done);
            MUST(rename("unfinished", text) == 0);
            continue;
        }
        DIR *folder = opendir("spool");
        for (struct dirent *entry; (entry = readdir(folder));) {
            if (entry->d_name[0] == '.') continue;
            sprintf(text, "spool/%s", entry->d_name);
            sum += atoi(rest_of(open(text, O_RDONLY)));
            done += unlink(text) == 0;
        }
        closedir(folder);
    }
    SHOW("spool: %d", sum);
}

static void open_files(void) {
    int file = open_file("growing", 0), twin = open_file("growing", 0);
    struct stat status, of_link;
    meet();
    if (!is_first) {
        append("growing", "one two");
        MUST(truncate("growing", 3) == 0 && chmod("growing", 0640) == 0);
        MUST(link("growing", "hard") == 0 && symlink("hard", "soft") == 0);
        MUST(futimens(file, (struct timespec[]){{5, 0}, {7, 0}}) == 0);
    }
    meet();
    MUST(fstat(file, &status) == 0 && stat("soft", &of_link) == 0);
    SHOW("open: %s, size %ld, mode %o, links %ld, time %ld, same %d", rest_of(file), status.st_size, status.st_mode & 0777,
         status.st_nlink, status.st_mtime, status.st_ino == of_link.st_ino);
    meet();
    if (!is_first) MUST(unlink("growing") == 0 && unlink("hard") == 0 && pwrite(twin, "more", 4, 3) == 4);
    meet();
    MUST(fstat(file, &status) == 0);
    SHOW("removed: %s, links %ld, found %d", rest_of(file), status.st_nlink, access("soft", F_OK) == 0);
}

static void conflicts(void) {
    int file = open_file("bytes", 0);
    MUST(lock_byte(file, F_SETLK, F_WRLCK, is_first) == 0 && flock(file, LOCK_SH) == 0);
    meet();
    struct flock found = {.l_type = F_RDLCK};
    MUST(fcntl(file, F_GETLK, &found) == 0);
    SHOW("conflict: exclusive %d at %ld, process %d, refused %d", found.l_type == F_WRLCK, found.l_start, found.l_pid,
         lock_byte(file, F_SETLK, F_RDLCK, 0) != 0 && errno == EAGAIN);
    meet();
    // The later of the two would wait for good.
    if (lock_byte(file, F_SETLKW, F_WRLCK, !is_first) != 0) append("deadlocks", errno == EDEADLK ? "one" : "error");
    close(file);
    meet();
    SHOW("deadlocks: %s", rest_of(open("deadlocks", O_RDONLY)));
    if (!is_first && fork() == 0) {
        with_flock(open_file("held", 0), 1);
        append("held", "until ");
        usleep(100000);
        append("held", "the exit");
        _exit(0);
    }
    file = open_file("held", 0);
    for (struct stat status = {0}; status.st_size == 0; usleep(1000)) fstat(file, &status);
    with_flock(file, 1);
    SHOW("held: %s", rest_of(file));
    close(file);
}

static void watch(void) {
    mkdir("watched", 0777);
    int notices = inotify_init();
    MUST(!is_first || 0 <= inotify_add_watch(notices, "watched", IN_ALL_EVENTS));
    meet();
    if (!is_first) {
        append("watched/a", "text");
        MUST(chmod("watched/a", 0600) == 0 && rename("watched/a", "watched/b") == 0 && unlink("watched/b") == 0);
        return;
    }
    char buffer[4096] __attribute__((aligned(8))), seen[256] = "";
    for (unsigned mask = 0; mask != IN_DELETE;) {
        for (char *next = buffer, *end = next + read(notices, buffer, sizeof buffer); next < end;) {
            struct inotify_event *event = (void *)next;
            sprintf(seen + strlen(seen), " %s:%x", event->name, mask = event->mask);
            next += sizeof *event + event->len;
        }
    }
    SHOW("inotify:%s", seen);
}

static void map(void) {
    struct { sem_t lock; int value; } *shared;
    int file = open_file("mapped", 0);
    MUST(ftruncate(file, 4096) == 0);
    MUST((shared = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0)) != MAP_FAILED);
    if (is_first) sem_init(&shared->lock, 1, 1);
    meet();
    for (int round = 0; round < ROUNDS; round++) {
        sem_wait(&shared->lock);
        int value = shared->value;
        usleep(200);
        shared->value = value + 1;
        sem_post(&shared->lock);
    }
    meet();
    SHOW("mapped: %d", shared->value);
}

// The folder may begin with `given/changed` and `given/moved`.
static void given_files(void) {
    int file = open("given/changed", O_RDONLY);
    if (file < 0) return;
    meet();
    if (!is_first) {
        append("given/changed", "+");
        MUST(rename("given/moved", "moved") == 0);
    }
    meet();
    SHOW("changed: %s", rest_of(file));
    SHOW("moved: %s, found %d", rest_of(open("moved", O_RDONLY)), access("given/moved", F_OK) == 0);
}

int main(int count_of_words, char **words) {
    setlinebuf(stdout);
    MUST(count_of_words == 3 && chdir(words[2]) == 0);
    is_first = strcmp(words[1], "first") == 0;
    count("flock", with_flock);
    count("fcntl", with_fcntl);
    count("ofd", with_ofd);
    count("mkdir", with_mkdir);
    count("O_EXCL", with_new_file);
    SHOW("appended: %zu", strlen(rest_of(open("log", O_RDONLY))));
    spool();
    open_files();
    conflicts();
    watch();
    map();
    given_files();
    meet();
}
