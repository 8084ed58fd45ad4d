// Preloaded into the sweep's process: fails the nth libc call of one kind on the files of one folder.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { NONE, READ, WRITE, SYNC, RENAME, OPEN };  // As the enum Call in CallSweep.cs.

static char folder[4096];
static atomic_int armed, calls, first, last, error;

void faults_arm(const char *path, int kind, int from, int to, int code) {
    snprintf(folder, sizeof folder, "%s", path);
    calls = 0, first = from, last = to, error = code, armed = kind;
}

void faults_lift(void) { armed = NONE; }

int faults_calls(void) { return calls; }

static int fails_at(int kind, const char *path) {
    if (kind != armed || !strstr(path, folder)) return 0;
    int call = ++calls;
    if (call < first || call > last) return 0;
    errno = error;
    return 1;
}

static int fails(int kind, int fd) {
    if (kind != armed) return 0;
    char link[32], path[4096] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    return readlink(link, path, sizeof path - 1) > 0 && fails_at(kind, path);
}

#define REAL(name) ({ static __typeof__(&name) real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

ssize_t read(int fd, void *to, size_t n) { return fails(READ, fd) ? -1 : REAL(read)(fd, to, n); }
ssize_t write(int fd, const void *from, size_t n) { return fails(WRITE, fd) ? -1 : REAL(write)(fd, from, n); }
int fsync(int fd) { return fails(SYNC, fd) ? -1 : REAL(fsync)(fd); }
int fdatasync(int fd) { return fails(SYNC, fd) ? -1 : REAL(fdatasync)(fd); }
int rename(const char *from, const char *to) { return fails_at(RENAME, from) ? -1 : REAL(rename)(from, to); }

#define POSITIONED(name, kind, buffer) \
    ssize_t name(int fd, buffer bytes, size_t n, off_t at) { return fails(kind, fd) ? -1 : REAL(name)(fd, bytes, n, at); }

POSITIONED(pread, READ, void *)
POSITIONED(pread64, READ, void *)
POSITIONED(pwrite, WRITE, const void *)
POSITIONED(pwrite64, WRITE, const void *)

// RocksDB reads its logs and its manifest through stdio.
size_t (fread_unlocked)(void *to, size_t size, size_t n, FILE *file) {
    if (!fails(READ, fileno(file))) return REAL(fread_unlocked)(to, size, n, file);
    file->_flags |= _IO_ERR_SEEN;
    return 0;
}

#define OPENS(name)                                                       \
    int name(const char *path, int flags, ...) {                          \
        va_list rest;                                                     \
        va_start(rest, flags);                                            \
        int mode = va_arg(rest, int);                                     \
        va_end(rest);                                                     \
        return fails_at(OPEN, path) ? -1 : REAL(name)(path, flags, mode); \
    }

OPENS(open)
OPENS(open64)
