// Network namespaces, whose system calls Swift's Glibc module hides. On failure each returns -1 and sets errno.
#pragma once
#include <stdint.h>

/// Creates a network namespace and returns a descriptor of it. `*listener` becomes a TCP socket that listens on port 80
/// in it, and `*resolver` a UDP socket on port 53; neither blocks. The namespace ends when all three are closed.
int namespace_create(int *listener, int *resolver);

/// Accepts a connection as a non-blocking socket, and writes the peer's IPv4 address in host order.
int namespace_accept(int listener, uint32_t *address);

/// Writes the six bytes that the socket's namespace has in its ARP cache for an address on a device.
int namespace_neighbor(int socket, const char *device, uint32_t address, uint8_t *mac);
