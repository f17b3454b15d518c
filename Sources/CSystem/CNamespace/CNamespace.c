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
    int space, error, is_bare;
    struct namespace_sockets sockets;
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
        (!job->is_bare &&
         (bind_new(&job->sockets.http, SOCK_STREAM, 80) != 0 || listen(job->sockets.http, 128) != 0 ||
          bind_new(&job->sockets.dns_tcp, SOCK_STREAM, 53) != 0 || listen(job->sockets.dns_tcp, 128) != 0 ||
          bind_new(&job->sockets.dns_udp, SOCK_DGRAM, 53) != 0)))
        job->error = errno;
    return NULL;
}

int namespace_create(struct namespace_sockets *sockets) {
    struct creation job = {.space = -1, .is_bare = sockets == NULL, .sockets = {-1, -1, -1}};
    pthread_t thread;
    int error = pthread_create(&thread, NULL, create, &job);
    if (error == 0) {
        pthread_join(thread, NULL);
        error = job.error;
    }
    if (error != 0) {
        if (job.space >= 0) close(job.space);
        if (job.sockets.http >= 0) close(job.sockets.http);
        if (job.sockets.dns_tcp >= 0) close(job.sockets.dns_tcp);
        if (job.sockets.dns_udp >= 0) close(job.sockets.dns_udp);
        errno = error;
        return -1;
    }
    if (sockets != NULL) *sockets = job.sockets;
    return job.space;
}

struct opening {
    int space, family, type, result, error;
};

// Runs on a thread of its own, so that no other is left in the namespace.
static void *open_socket(void *argument) {
    struct opening *job = argument;
    if (setns(job->space, CLONE_NEWNET) == 0) job->result = socket(job->family, job->type, 0);
    job->error = errno;
    return NULL;
}

int namespace_socket(int space, int family, int type) {
    struct opening job = {.space = space, .family = family, .type = type, .result = -1};
    pthread_t thread;
    int error = pthread_create(&thread, NULL, open_socket, &job);
    if (error == 0) pthread_join(thread, NULL);
    errno = error == 0 ? job.error : error;
    return job.result;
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
