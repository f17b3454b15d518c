#define _GNU_SOURCE
#include "kernel.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <unistd.h>

enum { PAGES_AT_ONCE = 512 };

/// Counts the pages of a range that are in the page cache, and all of them. Returns 0 if the kernel does not tell.
static int count_cached(const void *start, size_t length, size_t *cached, size_t *all) {
    const size_t page = (size_t)getpagesize();
    const uintptr_t first = (uintptr_t)start / page * page;
    *all = ((uintptr_t)start + length - first + page - 1) / page, *cached = 0;
    for (size_t done = 0; done < *all; done += PAGES_AT_ONCE) {
        unsigned char states[PAGES_AT_ONCE];
        const size_t count = *all - done < PAGES_AT_ONCE ? *all - done : PAGES_AT_ONCE;
        if (mincore((void *)(first + done * page), count * page, states) != 0) return 0;
        for (size_t index = 0; index < count; index++) *cached += states[index] & 1;
    }
    return 1;
}

int kernel_is_cached(const void *start, size_t length) {
    size_t cached, all;
    return count_cached(start, length, &cached, &all) && cached == all;
}

int kernel_drop_cache(int fd, off_t length) {
    if (length == 0) return 1;
    posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
    void *start = mmap(NULL, (size_t)length, PROT_READ, MAP_SHARED, fd, 0);
    if (start == MAP_FAILED) return 0;
    size_t cached, all;
    const int is_dropped = count_cached(start, (size_t)length, &cached, &all) && cached == 0;
    munmap(start, (size_t)length);
    return is_dropped;
}

static _Thread_local volatile uintptr_t guard_start, guard_end;
static atomic_ulong faults;
static struct sigaction previous;
static size_t page_size;

static void on_bus_error(int number, siginfo_t *info, void *context) {
    const uintptr_t address = (uintptr_t)info->si_addr;
    if (info->si_code > 0 && address >= guard_start && address < guard_end) {
        const int saved = errno;
        faults++;
        void *page = (void *)(address / page_size * page_size);
        void *zeros = mmap(page, page_size, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
        errno = saved;
        if (zeros != MAP_FAILED) return;
    }
    // A fault happens again, and meets the earlier handler then. A signal that was sent has to be sent again.
    sigaction(SIGBUS, &previous, NULL);
    if (info->si_code <= 0) raise(number);
}

static void install_guard(void) {
    page_size = (size_t)getpagesize();
    const struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO};
    sigaction(SIGBUS, &action, &previous);
}

void kernel_begin_guard(const void *start, size_t length) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, install_guard);
    // The first load may begin a little before the range, in the same page.
    guard_start = (uintptr_t)start / page_size * page_size, guard_end = (uintptr_t)start + length;
}

unsigned long kernel_guarded_faults(void) { return faults; }

void kernel_end_guard(void) { guard_start = guard_end = 0; }

size_t kernel_send_file(int socket, int fd, off_t offset, size_t count) {
    const ssize_t sent = sendfile(socket, fd, &offset, count);
    return sent < 0 ? 0 : (size_t)sent;
}
