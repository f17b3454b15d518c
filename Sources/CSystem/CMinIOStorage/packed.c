// msgpack-c's parser with callbacks of our own. Its default ones allocate as many elements as the input declares.
#include "minio_storage.h"
#include "shim.h"

typedef struct {
    PackedToken *tokens;
    uint32_t count, capacity;
} Output;

enum { isFull = -100 };

static int add(Output *output, PackedKind kind, int64_t value, uint32_t length, uint32_t *index) {
    if (output->count == output->capacity) return isFull;
    *index = output->count++;
    output->tokens[*index] = (PackedToken){kind, output->count, value, length};
    return 0;
}

static uint32_t on_root(Output *output) { return 0; }

static int on_bytes(Output *output, const char *base, const char *start, uint32_t length, uint32_t *index) {
    return add(output, PackedKindBytes, length == 0 ? 0 : start - base, length, index);
}

static int on_element(Output *output, uint32_t *container) {
    output->tokens[*container].end = output->count;
    return 0;
}

#define on_integer(output, value, index) add(output, PackedKindInteger, (int64_t)(value), 0, index)
#define on_uint8 on_integer
#define on_uint16 on_integer
#define on_uint32 on_integer
#define on_uint64 on_integer
#define on_int8 on_integer
#define on_int16 on_integer
#define on_int32 on_integer
#define on_int64 on_integer
#define on_true(output, index) on_integer(output, 1, index)
#define on_false(output, index) on_integer(output, 0, index)
#define on_nil(output, index) add(output, PackedKindOther, 0, 0, index)
#define on_float(output, value, index) ((void)(value), on_nil(output, index))
#define on_double on_float
#define on_str on_bytes
#define on_bin on_bytes
#define on_ext on_bytes
#define on_array(output, count, index) add(output, PackedKindArray, 0, 0, index)
#define on_map(output, count, index) add(output, PackedKindMap, 0, 0, index)
#define on_array_item(output, container, item) on_element(output, container)
#define on_map_item(output, container, key, item) on_element(output, container)

#define msgpack_unpack_struct(name) struct parser##name
#define msgpack_unpack_func(result, name) static inline __attribute__((unused)) result parser##name
#define msgpack_unpack_callback(name) on##name
#define msgpack_unpack_object uint32_t
#define msgpack_unpack_user Output
#include <msgpack/unpack_template.h>

int packed_parse(const uint8_t *bytes, size_t count, size_t *offset, PackedToken *tokens, uint32_t capacity) {
    if (*offset >= count) return -1;
    struct parser_context context;
    context.user = (Output){tokens, 0, capacity};
    parser_init(&context);
    size_t end = *offset;
    int result = parser_execute(&context, (const char *)bytes, count, &end);
    if (result != 1) return result == isFull ? 0 : -1;
    *offset = end;
    return (int)context.user.count;
}

uint64_t minio_checksum(const void *bytes, size_t count, uint64_t seed) { return XXH64(bytes, count, seed); }
