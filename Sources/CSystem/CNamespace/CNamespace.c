#define _GNU_SOURCE
#include "CNamespace.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <pthread.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

struct creation {
    int space, listener, resolver, error;
};

static int bind_new(int *descriptor, int type, uint16_t port) {
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(port)};
    *descriptor = socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    return *descriptor < 0 ? -1 : bind(*descriptor, (struct sockaddr *)&address, sizeof address);
}

// Runs on a thread of its own, which ends inside the new namespace.
static void *create(void *argument) {
    struct creation *job = argument;
    if (unshare(CLONE_NEWNET) != 0 || (job->space = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)) < 0 ||
        bind_new(&job->listener, SOCK_STREAM, 80) != 0 || listen(job->listener, 128) != 0 ||
        bind_new(&job->resolver, SOCK_DGRAM, 53) != 0)
        job->error = errno;
    return NULL;
}

int namespace_create(int *listener, int *resolver) {
    struct creation job = {.space = -1, .listener = -1, .resolver = -1};
    pthread_t thread;
    int error = pthread_create(&thread, NULL, create, &job);
    if (error == 0) {
        pthread_join(thread, NULL);
        error = job.error;
    }
    if (error != 0) {
        if (job.space >= 0) close(job.space);
        if (job.listener >= 0) close(job.listener);
        if (job.resolver >= 0) close(job.resolver);
        errno = error;
        return -1;
    }
    *listener = job.listener;
    *resolver = job.resolver;
    return job.space;
}

int namespace_accept(int listener, uint32_t *address) {
    struct sockaddr_in peer = {0};
    socklen_t length = sizeof peer;
    int connection = accept4(listener, (struct sockaddr *)&peer, &length, SOCK_NONBLOCK | SOCK_CLOEXEC);
    *address = ntohl(peer.sin_addr.s_addr);
    return connection;
}

int namespace_neighbor(int socket, const char *device, uint32_t address, uint8_t *mac) {
    struct arpreq request = {0};
    struct sockaddr_in peer = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(address)};
    memcpy(&request.arp_pa, &peer, sizeof peer);
    strncpy(request.arp_dev, device, sizeof request.arp_dev - 1);
    if (ioctl(socket, SIOCGARP, &request) != 0) return -1;
    memcpy(mac, request.arp_ha.sa_data, 6);
    return 0;
}
