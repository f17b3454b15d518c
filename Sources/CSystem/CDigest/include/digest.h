// Digests and checksums that the libraries of the system lack, or are slow at.
#pragma once
#include <stddef.h>
#include <stdint.h>

/// Messages that are hashed in the time of one.
enum { MD5_LANES = 16 };

/// MD5 (RFC 1321) of up to `MD5_LANES` messages: 16 bytes for each go to `digests`, one after the other.
///
/// It takes as long as the longest of them; one alone is faster with any other implementation.
void md5_many(int count, const uint8_t *const *messages, const size_t *lengths, uint8_t *digests);

/// The MD5 of a message that goes on.
typedef struct {
    uint32_t words[4];
    /// Bytes so far.
    uint64_t length;
    /// Those behind the last whole block.
    uint8_t rest[64];
} MD5State;

/// Of an empty message.
MD5State md5_begin(void);

/// Adds bytes to a message.
void md5_add(MD5State *state, const void *bytes, size_t length);

/// Messages that `md5_add_to_each` continues at once.
enum { MD5_STREAMS = 8 };

/// Adds `length` bytes of its own to each of up to `MD5_STREAMS` messages, in less than the time of two.
void md5_add_to_each(int count, MD5State *states, const uint8_t *const *bytes, size_t length);

/// Adds the same bytes to two messages, in little more than the time of one.
void md5_add_to_both(MD5State *first, MD5State *second, const void *bytes, size_t length);

/// The 16 bytes of a message that ends here.
void md5_end(MD5State state, uint8_t *digest);

/// CRC-64/NVME of a message that goes on: `checksum` is that of its beginning, 0 for nothing.
///
/// Source: NVM Express NVM Command Set Specification 1.0, 5.2.1.3.4.
uint64_t crc64_nvme(uint64_t checksum, const uint8_t *bytes, size_t length);

/// A SHA-256 under way.
typedef struct {
    uint32_t words[8];
    uint64_t length;
    uint8_t rest[64];
} SHA256State;

SHA256State sha256_begin(void);

/// Adds `length` bytes of its own to each of up to `MD5_STREAMS` messages. Three or more are hashed in vector lanes.
void sha256_add_to_each(int count, SHA256State *states, const uint8_t *const *bytes, size_t length);

/// The 32 bytes of a message that ends here.
void sha256_end(SHA256State state, uint8_t *digest);

/// Whether lanes are faster on this processor than one message after the other: it has AVX2 and no SHA instructions.
int sha256_lanes_pay(void);
