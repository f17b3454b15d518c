#define _GNU_SOURCE
#include "kernel.h"
#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <linux/aio_abi.h>
#include <malloc.h>
#include <pthread.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/fsuid.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

ssize_t kernel_pread_nowait(int fd, void *buffer, size_t count, off_t offset) {
    struct iovec vector = {buffer, count};
    return preadv2(fd, &vector, 1, offset, RWF_NOWAIT);
}

ssize_t kernel_pwritev(int fd, const struct iovec *vectors, int count, off_t offset) {
    return pwritev(fd, vectors, count, offset);
}

int kernel_start_writeback(int fd, off_t offset, off_t count) {
    return sync_file_range(fd, offset, count, SYNC_FILE_RANGE_WRITE);
}

int kernel_allocate(int fd, off_t offset, off_t count) { return fallocate(fd, 0, offset, count); }

int kernel_is_open_elsewhere(int fd) {
    if (fcntl(fd, F_SETLEASE, F_WRLCK) != 0) return errno == EAGAIN ? 1 : -1;
    fcntl(fd, F_SETLEASE, F_UNLCK);
    return 0;
}

int kernel_open_direct(const char *path, int flags) {
    return open(path, O_DIRECT | O_CLOEXEC | flags, 0600);
}

unsigned long kernel_open_read_queue(void) {
    aio_context_t queue = 0;
    return syscall(SYS_io_setup, 1, &queue) == 0 ? queue : 0;
}

int kernel_start_read(unsigned long queue, int fd, void *buffer, size_t count, off_t offset) {
    struct iocb read = {
        .aio_lio_opcode = IOCB_CMD_PREAD,
        .aio_fildes = (uint32_t)fd,
        .aio_buf = (uint64_t)(uintptr_t)buffer,
        .aio_nbytes = count,
        .aio_offset = offset,
    };
    struct iocb *reads[] = {&read};
    return syscall(SYS_io_submit, (aio_context_t)queue, 1, reads) == 1;
}

ssize_t kernel_finish_read(unsigned long queue) {
    struct io_event event;
    long count;
    do {
        count = syscall(SYS_io_getevents, (aio_context_t)queue, 1, 1, &event, NULL);
    } while (count == 0 || (count < 0 && errno == EINTR));
    return count < 0 ? -errno : (ssize_t)event.res;
}

static int kept_free_bytes, arena_count;

void kernel_keep_memory(int largest_pooled, int kept_free, int arenas) {
    kept_free_bytes = kept_free;
    arena_count = arenas;
    mallopt(M_MMAP_THRESHOLD, largest_pooled);
    mallopt(M_TRIM_THRESHOLD, kept_free);
    mallopt(M_TOP_PAD, 1 << 20);
    mallopt(M_ARENA_MAX, arenas);
}

// Freeing 64 KiB makes glibc shrink the calling thread's arena, if its free end exceeds M_TRIM_THRESHOLD.
static void *shrink_arena(void *unused) {
    void *volatile block = malloc(64 << 10);
    free(block);
    return unused;
}

void kernel_give_back_memory(void) {
    malloc_trim(0);
    if (arena_count == 0) return;
    // malloc_trim leaves the free ends of all arenas but the first. New threads are given the arenas in turn.
    mallopt(M_TRIM_THRESHOLD, 0);
    for (int index = 0; index < arena_count; index++) {
        pthread_t thread;
        if (pthread_create(&thread, NULL, shrink_arena, NULL) == 0) pthread_join(thread, NULL);
    }
    mallopt(M_TRIM_THRESHOLD, kept_free_bytes);
}

size_t kernel_allocated_bytes(void) {
    struct mallinfo2 info = mallinfo2();
    return info.uordblks + info.hblkhd;
}

void kernel_access_files_as(unsigned int user, unsigned int group) {
    setfsgid(group);
    setfsuid(user);
}

int kernel_thread_id(void) { return (int)syscall(SYS_gettid); }

int kernel_was_started_by_loader(void) { return getauxval(AT_BASE) == 0; }

void kernel_stand_back(int niceness) {
    // Of a thread, not of the process as POSIX has it: that is what Linux does. It cannot fail upwards.
    setpriority(PRIO_PROCESS, (id_t)kernel_thread_id(), niceness);
}

void kernel_wait_for_turn(void) {
    struct sched_param parameters = {0};
    pthread_setschedparam(pthread_self(), SCHED_BATCH, &parameters);
}

void kernel_name_thread(const char *name) { pthread_setname_np(pthread_self(), name); }

struct build_id {
    uint8_t *bytes;
    int size;
    int count;
};

/// Looks for the note in the first object that it is called with, which is the program itself (dl_iterate_phdr(3)).
static int find_build_id(struct dl_phdr_info *object, size_t size, void *context) {
    (void)size;
    struct build_id *found = context;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr) *segment = &object->dlpi_phdr[i];
        if (segment->p_type != PT_NOTE) continue;
        const char *place = (const char *)(object->dlpi_addr + segment->p_vaddr);
        const char *end = place + segment->p_memsz;
        while (place + sizeof(ElfW(Nhdr)) <= end) {
            const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)place;
            const char *name = place + sizeof *note;
            const char *content = name + ((note->n_namesz + 3) & ~3u);
            if (note->n_type == NT_GNU_BUILD_ID && note->n_namesz == 4 && memcmp(name, ELF_NOTE_GNU, 4) == 0) {
                found->count = (int)note->n_descsz < found->size ? (int)note->n_descsz : found->size;
                memcpy(found->bytes, content, found->count);
                return 1;
            }
            place = content + ((note->n_descsz + 3) & ~3u);
        }
    }
    return 1;
}

int kernel_build_id(uint8_t *bytes, int size) {
    struct build_id found = {bytes, size, 0};
    dl_iterate_phdr(find_build_id, &found);
    return found.count;
}
