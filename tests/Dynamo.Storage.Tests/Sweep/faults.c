// Preloaded into the sweep's process: fails the nth libc call of one kind on the files of a folder.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { NONE, READ, WRITE, SYNC, RENAME, OPEN };  // As the enum Call in CallSweep.cs.

enum { SLOTS = 64 };

struct fault {
    const char *folder;
    int kind, first, last, error;
    atomic_int calls;
};

// One fault for each case that is running. A fault is never freed, so that the intercepted calls need no lock.
static struct fault *_Atomic armed[SLOTS];

// Returns NULL if all slots are taken.
struct fault *faults_arm(const char *folder, int kind, int first, int last, int error) {
    struct fault *fault = malloc(sizeof *fault);
    *fault = (struct fault){strdup(folder), kind, first, last, error, 0};
    for (int slot = 0; slot < SLOTS; slot++) {
        struct fault *empty = NULL;
        if (atomic_compare_exchange_strong(&armed[slot], &empty, fault)) return fault;
    }
    return NULL;
}

void faults_lift(struct fault *fault) {
    for (int slot = 0; slot < SLOTS; slot++)
        if (armed[slot] == fault) armed[slot] = NULL;
}

int faults_calls(struct fault *fault) { return fault->calls; }

static int is_armed(int kind) {
    for (int slot = 0; slot < SLOTS; slot++) {
        struct fault *fault = armed[slot];
        if (fault && fault->kind == kind) return 1;
    }
    return 0;
}

static int fails_at(int kind, const char *path) {
    for (int slot = 0; slot < SLOTS; slot++) {
        struct fault *fault = armed[slot];
        if (!fault || fault->kind != kind || !strstr(path, fault->folder)) continue;
        int call = ++fault->calls;
        if (call < fault->first || call > fault->last) return 0;
        errno = fault->error;
        return 1;
    }
    return 0;
}

static int fails(int kind, int fd) {
    if (!is_armed(kind)) return 0;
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
