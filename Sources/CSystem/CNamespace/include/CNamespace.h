// Network namespaces, whose system calls Swift's Glibc module hides. On failure each returns -1 and sets errno.
#pragma once
#include <stdint.h>

/// Non-blocking sockets on TCP port 80, and on TCP and UDP port 53.
struct namespace_sockets {
    int http, dns_tcp, dns_udp;
};

/// Creates a network namespace with those sockets in it, and returns a descriptor of it. The namespace ends when all four
/// are closed. With NULL it has no sockets.
int namespace_create(struct namespace_sockets *sockets);

/// Creates a socket in a namespace, with the arguments of socket(2).
int namespace_socket(int space, int family, int type);

/// Accepts a connection as a non-blocking socket, and writes the peer's IPv4 address in host order.
int namespace_accept(int listener, uint32_t *address);

/// Writes the six bytes that the socket's namespace has in its ARP cache for an address on a device.
int namespace_neighbor(int socket, const char *device, uint32_t address, uint8_t *mac);
