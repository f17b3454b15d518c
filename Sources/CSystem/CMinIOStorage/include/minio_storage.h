// The libraries behind the files on MinIO's drives, whose templates Swift cannot call.
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef enum __attribute__((enum_extensibility(closed))) PackedKind {
    PackedKindOther,
    PackedKindInteger,
    PackedKindBytes,
    PackedKindArray,
    PackedKindMap,
} PackedKind;

/// One MessagePack value. The elements of an array or a map follow it.
typedef struct {
    PackedKind kind;
    /// The index of the token after this value and its elements.
    uint32_t end;
    /// An integer or a Boolean, or where the bytes of a string, a binary or an extension begin.
    int64_t value;
    /// Of the bytes.
    uint32_t length;
} PackedToken;

/// Parses the value at `*offset`, and moves that behind it. Nothing is allocated, whatever sizes the input declares.
///
/// Returns the number of tokens, 0 if they need more than `capacity`, or -1 if the input is invalid.
int packed_parse(const uint8_t *bytes, size_t count, size_t *offset, PackedToken *tokens, uint32_t capacity);

/// Whether the first 32 bytes are the HighwayHash of the others, with MinIO's key. `count` is at least 32.
int minio_block_is_intact(const void *block, size_t count);

/// XXH64.
uint64_t minio_checksum(const void *bytes, size_t count, uint64_t seed);

#ifdef __cplusplus
}
#endif
