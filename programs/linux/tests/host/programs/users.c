// Users, groups, capabilities and the permissions of files. Each case begins as root, in an empty directory.
#include "cases.h"
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/socket.h>
#include <sys/stat.h>

#define THEN_IDS(call) (SHOW(call), ids())
#define THEN_STAT(call, path) (SHOW(call), status(path))

static struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};

// Root has these capabilities inside and outside of containers.
static void ids(void) {
  uid_t u[3], g[3];
  struct __user_cap_data_struct sets[2];
  getresuid(u, u + 1, u + 2), getresgid(g, g + 1, g + 2), syscall(SYS_capget, &header, sets);
  printf("user %d %d %d %d, group %d %d %d, capabilities %x %x\n", u[0], u[1], u[2], setfsuid(-1), g[0], g[1], g[2],
         sets->effective & 0x1fb, sets->permitted & 0x1fb);
}

static void status(const char *path) {
  struct stat it;
  if (!lstat(path, &it)) printf("%s is %o of %d:%d\n", path, it.st_mode, it.st_uid, it.st_gid);
}

static void make(const char *path, int mode, int user, int group) {
  if ((S_ISDIR(mode) ? mkdir(path, 0) : close(creat(path, 0))) || chown(path, user, group) || chmod(path, mode)) abort();
}

static int opens(const char *path, int flags) { return open(path, flags, 0600) < 0 ? -1 : 0; }

static void *wait_forever(void *unused) {
  for (;;) pause();
  return unused;
}

CASE(ids_change) {
  gid_t groups[] = {9, 7};
  start(wait_forever, NULL);
  SHOW(setgroups(2, groups)), SHOW(getgroups(1, groups)), SHOW(getgroups(2, groups)), SHOW(groups[0]);
  THEN_IDS(setfsuid(4)), THEN_IDS(setfsuid(0)), THEN_IDS(seteuid(5)), SHOW(setgid(5)), THEN_IDS(setuid(0));
  THEN_IDS(setregid(-1, 6)), THEN_IDS(setresuid(1, 2, 3)), SHOW(setuid(2)), SHOW(setreuid(3, -1));
  THEN_IDS(setreuid(2, 1)), SHOW(setuid(0)), SHOW(setuid(-1)), SHOW(setgroups(0, NULL)), THEN_IDS(setgid(0));
}

CASE(capabilities) {
  struct __user_cap_data_struct sets[2] = {{0xc0, 0xc1, 0x40}};
  SHOW(prctl(PR_CAPBSET_DROP, CAP_KILL)), SHOW(prctl(PR_CAPBSET_READ, CAP_KILL)), SHOW(prctl(PR_CAPBSET_READ, 63));
  SHOW(prctl(PR_SET_KEEPCAPS, 1)), THEN_IDS(setuid(5)), SHOW(setgid(5));
  THEN_IDS(syscall(SYS_capset, &header, sets)), SHOW(setgid(5)), SHOW(prctl(PR_SET_SECUREBITS, 1));
  sets->permitted = 0xc3, SHOW(syscall(SYS_capset, &header, sets));
  for (long bit = 6; bit < 8; bit++) SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, bit, 0, 0));
  execlp("grep", "grep", "-E", "^(Uid|Cap[IPEA])", "/proc/self/status", NULL);
}

CASE(permissions) {
  gid_t group = 7;
  make("own", 04066, 5, 0), make("shared", 0640, 0, 7), make("open", 0666, 0, 0), make("closed", S_IFDIR | 0700, 6, 6);
  make("sticky", S_IFDIR | 03777, 0, 8), make("sticky/other", 0666, 6, 6);
  SHOW(access("own", W_OK)), SHOW(access("own", X_OK)), SHOW(opens("closed/new", O_CREAT));
  SHOW(setgroups(1, &group) || setegid(5) || seteuid(5)), SHOW(access("closed/new", W_OK)), SHOW(opens("closed/new", 0));
  SHOW(opens("own", O_RDONLY)), SHOW(opens("shared", O_RDONLY)), SHOW(opens("shared", O_RDWR)), SHOW(unlink("own"));
  SHOW(chmod("open", 0)), SHOW(chown("open", -1, 7)), SHOW(chown("own", 6, -1)), SHOW(chown("own", -1, 8));
  THEN_STAT(chmod("own", 06755), "own"), THEN_STAT(chown("own", 5, 7), "own");
  struct timespec times[2] = {0};
  SHOW(utimensat(AT_FDCWD, "open", NULL, 0)), SHOW(utimensat(AT_FDCWD, "open", times, 0));
  SHOW(utimensat(AT_FDCWD, "shared", NULL, 0)), SHOW(unlink("sticky/other")), SHOW(rename("sticky/other", "sticky/x"));
  THEN_STAT(mkdir("sticky/new", 0700), "sticky/new"), SHOW(rmdir("sticky/new"));
}

CASE(set_user_id) {
  SHOW(system("cp /usr/bin/id . && chown 6:7 id && chmod 6755 id")), SHOW(setuid(5));
  SHOW(system("./id -u; ./id -g; ./id -ru")), SHOW(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)), SHOW(system("./id -u"));
}

CASE(other_processes) {
  int pair[2];
  struct ucred peer;
  struct shmid_ds segment;
  socklen_t size = sizeof peer;
  SHOW(setgid(6) || setuid(5)), SHOW(kill(getppid(), 0)), SHOW(kill(getpid(), 0)), SHOW(chroot("/"));
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair), getsockopt(*pair, SOL_SOCKET, SO_PEERCRED, &peer, &size);
  int id = shmget(IPC_PRIVATE, 1, 0600);
  shmctl(id, IPC_STAT, &segment), shmctl(id, IPC_RMID, NULL);
  SHOW(peer.uid), SHOW(peer.gid), SHOW(segment.shm_perm.uid);
}
