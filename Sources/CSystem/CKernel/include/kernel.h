// System calls and flags that Swift's Glibc module hides behind _GNU_SOURCE.
#pragma once
#include <stdint.h>
#include <sys/types.h>
#include <sys/uio.h>

/// preadv2 with RWF_NOWAIT: -1 with errno EAGAIN when the pages are not in the page cache.
ssize_t kernel_pread_nowait(int fd, void *buffer, size_t count, off_t offset);

/// pwritev at `offset`, as the system call.
ssize_t kernel_pwritev(int fd, const struct iovec *vectors, int count, off_t offset);

/// Has the processor fetch what is at an address, without waiting for it.
static inline void kernel_prefetch(const void *address) { __builtin_prefetch(address); }

/// Starts write-back of a range without waiting for it (SYNC_FILE_RANGE_WRITE).
int kernel_start_writeback(int fd, off_t offset, off_t count);

/// fallocate(mode 0): allocates blocks and extends the file.
int kernel_allocate(int fd, off_t offset, off_t count);

/// Whether the file is open a second time, in this process or another one: then no write lease is granted (fcntl(2), F_SETLEASE). -1 when the
/// file system cannot tell.
int kernel_is_open_elsewhere(int fd);

/// Opens a file past the page cache (O_DIRECT), with the access and further flags of open(2); -1 where the file system has no such thing.
int kernel_open_direct(const char *path, int flags);

/// Begins with the possibility of one read that goes on by itself (io_setup); 0 where the kernel or its limits don't allow it.
unsigned long kernel_open_read_queue(void);

/// Has the disk fill a buffer while the caller goes on (io_submit); whether it began. The file was opened by `kernel_open_direct`.
int kernel_start_read(unsigned long queue, int fd, void *buffer, size_t count, off_t offset);

/// Waits for the read that was started: how many bytes came, or a negative errno.
ssize_t kernel_finish_read(unsigned long queue);

/// Tells the allocator to take blocks up to `largest_pooled` from its pools instead of the system, to keep up to `kept_free` free bytes
/// of a pool, and to have at most `arenas` pools (mallopt).
void kernel_keep_memory(int largest_pooled, int kept_free, int arenas);

/// Returns free memory of all pools to the system (malloc_trim), also what `kernel_keep_memory` lets them keep.
void kernel_give_back_memory(void);

/// The bytes that the allocator has handed out, in its pools and in mappings of their own (mallinfo2). It locks each pool in turn.
size_t kernel_allocated_bytes(void);

/// Makes the calling thread, and no other, access files as this user and group (setfsuid). It needs root.
void kernel_access_files_as(unsigned int user, unsigned int group);

/// Asks a name server of which name another one is an alias (CNAME): one at an IPv4 address and port, or without them those of the system.
///
/// Blocks for ten seconds at most. Returns the length of the answer, 0 when there is none, -1 when no server could say.
int kernel_ask_alias(const char *name, const char *address, int port, uint8_t *answer, int size);

/// The thread id of the caller, for metrics and logs.
int kernel_thread_id(void);

/// Whether the dynamic loader was run as a command, with this program as its argument.
int kernel_was_started_by_loader(void);

/// The mark that the linker put into the running program (the note NT_GNU_BUILD_ID), which no other build has: up to `size` bytes of it.
///
/// Returns how many there are; 0 when the program was linked without one.
int kernel_build_id(uint8_t *bytes, int size);

/// Lets other threads have the processor before the calling one, which is nicer by so much (setpriority).
void kernel_stand_back(int niceness);

/// Names the calling thread (15 bytes at most), so that `perf` and `top -H` show who works.
void kernel_name_thread(const char *name);

/// The calling thread does not interrupt others when it wakes up (SCHED_BATCH).
void kernel_wait_for_turn(void);

/// Whether all pages of a range of a mapped file are in the page cache (mincore).
int kernel_is_cached(const void *start, size_t length);

/// Until `kernel_end_guard`, a page of this mapped range that the calling thread cannot read turns into zeros, instead of
/// ending the process with SIGBUS.
void kernel_begin_guard(const void *start, size_t length);

/// How often that has happened in any thread.
unsigned long kernel_guarded_faults(void);

void kernel_end_guard(void);

/// Drops a file's pages from the page cache. Returns whether none is left: a socket may still be sending some.
int kernel_drop_cache(int fd, off_t length);

/// Sends as much of a file's range as a non-blocking socket takes now (sendfile). Returns 0 after an error.
size_t kernel_send_file(int socket, int fd, off_t offset, size_t count);
