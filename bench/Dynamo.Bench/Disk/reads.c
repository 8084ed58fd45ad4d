/* Preloaded into the nodes of `bench disk`. It delays reads of table files, or sends them past the page cache.
   Compactions are left alone: they read sequentially, which the kernel's read-ahead serves. */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { BLOCK = 4096, MAX_FILES = 65536, UNKNOWN = 0, NO_TABLE = -1 };

/* Shared with DiskReads.cs. */
static struct { _Atomic long is_direct, delay_us, reads, failures; } *shared;

/* For each descriptor of a table file, a second one with O_DIRECT. */
static _Atomic int twins[MAX_FILES];

__attribute__((constructor)) static void map_shared(void) {
  int file = open(getenv("DYNAMO_BENCH_READS"), O_RDWR);
  shared = mmap(0, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  close(file);
}

static int twin_of(int file) {
  if (file < 0 || file >= MAX_FILES) return NO_TABLE;
  if (twins[file] != UNKNOWN) return twins[file];
  char link[32], path[4096];
  snprintf(link, sizeof link, "/proc/self/fd/%d", file);
  ssize_t length = readlink(link, path, sizeof path);
  if (length < 4 || memcmp(path + length - 4, ".sst", 4)) return NO_TABLE;
  int twin = open(link, O_RDONLY | O_DIRECT | O_CLOEXEC), unknown = UNKNOWN;
  if (twin < 0) {
    shared->failures++;
    return NO_TABLE;
  }
  if (!atomic_compare_exchange_strong(&twins[file], &unknown, twin)) close(twin);
  return twins[file];
}

static ssize_t read_direct(int twin, void *to, size_t bytes, off_t offset) {
  size_t skipped = offset % BLOCK, length = (skipped + bytes + BLOCK - 1) / BLOCK * BLOCK;
  char *blocks = aligned_alloc(BLOCK, length);
  ssize_t got = syscall(SYS_pread64, twin, blocks, length, offset - skipped);
  if (got < 0) shared->failures++;
  else got = (size_t)got < skipped ? 0 : got - skipped < bytes ? got - skipped : bytes;
  if (got > 0) memcpy(to, blocks + skipped, got);
  free(blocks);
  return got;
}

ssize_t pread(int file, void *to, size_t bytes, off_t offset) {
  char thread[16];
  int twin;
  if (shared && (shared->is_direct || shared->delay_us) && !prctl(PR_GET_NAME, thread)
      && strncmp(thread, "rocksdb:", 8) && (twin = twin_of(file)) != NO_TABLE) {
    shared->reads++;
    if (shared->is_direct) return read_direct(twin, to, bytes, offset);
    usleep(shared->delay_us);
  }
  return syscall(SYS_pread64, file, to, bytes, offset);
}

ssize_t pread64(int file, void *to, size_t bytes, off_t offset) { return pread(file, to, bytes, offset); }

int close(int file) {
  int twin = file >= 0 && file < MAX_FILES ? atomic_exchange(&twins[file], UNKNOWN) : UNKNOWN;
  if (twin != UNKNOWN) syscall(SYS_close, twin);
  return syscall(SYS_close, file);
}
