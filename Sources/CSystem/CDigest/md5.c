#include "lanes.h"
#include <string.h>

enum { BLOCK = 64, WORDS = 16 };

/// The same word of each message.
typedef uint32_t Lanes __attribute__((vector_size(MD5_LANES * sizeof(uint32_t))));

typedef struct {
    Lanes a, b, c, d;
} State;

/// What a lane without a message reads.
static const uint8_t idle[BLOCK];

#define ROTATE(x, n) (((x) << (n)) | ((x) >> (32 - (n))))
#define F(x, y, z) ((z) ^ ((x) & ((y) ^ (z))))
#define G(x, y, z) ((y) ^ ((z) & ((x) ^ (y))))
#define H(x, y, z) ((x) ^ (y) ^ (z))
#define I(x, y, z) ((y) ^ ((x) | ~(z)))
#define STEP(f, a, b, c, d, word, constant, shift)                                                                   \
    a += f(b, c, d) + words[word] + constant;                                                                        \
    a = ROTATE(a, shift) + b;
/// Four steps, whose words are `step` apart.
#define STEPS(f, first, step, k0, k1, k2, k3, s0, s1, s2, s3)                                                        \
    STEP(f, a, b, c, d, (first) % WORDS, k0, s0)                                                                     \
    STEP(f, d, a, b, c, ((first) + (step)) % WORDS, k1, s1)                                                          \
    STEP(f, c, d, a, b, ((first) + 2 * (step)) % WORDS, k2, s2)                                                      \
    STEP(f, b, c, d, a, ((first) + 3 * (step)) % WORDS, k3, s3)
/// Of a block, by what `STEP` is where this is used.
#define ALL_STEPS                                                                                                    \
    STEPS(F, 0, 1, 0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 7, 12, 17, 22)                                    \
    STEPS(F, 4, 1, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501, 7, 12, 17, 22)                                    \
    STEPS(F, 8, 1, 0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 7, 12, 17, 22)                                    \
    STEPS(F, 12, 1, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821, 7, 12, 17, 22)                                   \
    STEPS(G, 1, 5, 0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 5, 9, 14, 20)                                     \
    STEPS(G, 5, 5, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8, 5, 9, 14, 20)                                     \
    STEPS(G, 9, 5, 0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 5, 9, 14, 20)                                     \
    STEPS(G, 13, 5, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a, 5, 9, 14, 20)                                    \
    STEPS(H, 5, 3, 0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 4, 11, 16, 23)                                    \
    STEPS(H, 1, 3, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70, 4, 11, 16, 23)                                    \
    STEPS(H, 13, 3, 0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 4, 11, 16, 23)                                   \
    STEPS(H, 9, 3, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665, 4, 11, 16, 23)                                    \
    STEPS(I, 0, 7, 0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 6, 10, 15, 21)                                    \
    STEPS(I, 12, 7, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1, 6, 10, 15, 21)                                   \
    STEPS(I, 8, 7, 0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 6, 10, 15, 21)                                    \
    STEPS(I, 4, 7, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391, 6, 10, 15, 21)

#define LOWER_HALVES 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23
#define UPPER_HALVES 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31
/// Interleaves rows that are eight apart. After four of these rows are columns.
#define TRANSPOSE_ROUND(from, to)                                                                                    \
    for (int i = 0; i < WORDS / 2; i++) {                                                                            \
        to[2 * i] = __builtin_shufflevector(from[i], from[i + WORDS / 2], LOWER_HALVES);                             \
        to[2 * i + 1] = __builtin_shufflevector(from[i], from[i + WORDS / 2], UPPER_HALVES);                         \
    }

/// Takes `blocks` blocks of each message, and moves on by `strides`.
FOR_EACH_PROCESSOR static void md5_blocks(
    State *state, const uint8_t **messages, const size_t *strides, size_t blocks) {
    State s = *state;
    while (blocks-- > 0) {
        Lanes words[WORDS], other[WORDS];
        for (int lane = 0; lane < MD5_LANES; lane++) {
            memcpy(&words[lane], messages[lane], BLOCK);
            messages[lane] += strides[lane];
        }
        TRANSPOSE_ROUND(words, other)
        TRANSPOSE_ROUND(other, words)
        TRANSPOSE_ROUND(words, other)
        TRANSPOSE_ROUND(other, words)
        Lanes a = s.a, b = s.b, c = s.c, d = s.d;
        ALL_STEPS
        s.a += a, s.b += b, s.c += c, s.d += d;
    }
    *state = s;
}

/// What follows the last whole block: the rest of the message, a bit, zeros, and the length in bits.
static size_t pad(uint8_t *tail, const uint8_t *rest, size_t length) {
    size_t left = length % BLOCK, size = left < BLOCK - 8 ? BLOCK : 2 * BLOCK;
    memset(tail, 0, size);
    if (left > 0) memcpy(tail, rest, left);
    tail[left] = 0x80;
    for (int i = 0; i < 8; i++) tail[size - 8 + i] = (uint8_t)((uint64_t)length * 8 >> (8 * i));
    return size / BLOCK;
}

static void put(uint8_t *target, uint32_t value) {
    for (int i = 0; i < 4; i++) target[i] = (uint8_t)(value >> (8 * i));
}

void md5_many(int count, const uint8_t *const *messages, const size_t *lengths, uint8_t *digests) {
    State state = {(Lanes){0} + 0x67452301, (Lanes){0} + 0xefcdab89, (Lanes){0} + 0x98badcfe, (Lanes){0} + 0x10325476};
    uint8_t tails[MD5_LANES][2 * BLOCK];
    const uint8_t *next[MD5_LANES];
    // Blocks to the end of what `next` is in.
    size_t strides[MD5_LANES], left[MD5_LANES];
    int inTail[MD5_LANES] = {0}, active = count;
    for (int lane = 0; lane < MD5_LANES; lane++) {
        next[lane] = lane < count ? messages[lane] : idle;
        strides[lane] = lane < count ? BLOCK : 0;
        left[lane] = lane < count ? lengths[lane] / BLOCK : 0;
    }
    while (active > 0) {
        size_t blocks = SIZE_MAX;
        for (int lane = 0; lane < count; lane++) {
            if (strides[lane] == 0) continue;
            if (left[lane] == 0) {
                left[lane] = pad(tails[lane], next[lane], lengths[lane]);
                next[lane] = tails[lane];
                inTail[lane] = 1;
            }
            if (left[lane] < blocks) blocks = left[lane];
        }
        md5_blocks(&state, next, strides, blocks);
        for (int lane = 0; lane < count; lane++) {
            if (strides[lane] == 0) continue;
            left[lane] -= blocks;
            if (left[lane] > 0 || !inTail[lane]) continue;
            uint8_t *digest = digests + 16 * lane;
            put(digest, state.a[lane]), put(digest + 4, state.b[lane]);
            put(digest + 8, state.c[lane]), put(digest + 12, state.d[lane]);
            next[lane] = idle, strides[lane] = 0;
            active--;
        }
    }
}

/// Takes `blocks` blocks of each of `count` messages. The other lanes repeat the first.
FOR_EACH_PROCESSOR static void stream_blocks(int count, MD5State *states, const uint8_t **messages, size_t blocks) {
    Streams sums[4];
    for (int lane = 0; lane < MD5_STREAMS; lane++) {
        if (lane >= count) messages[lane] = messages[0];
        for (int i = 0; i < 4; i++) sums[i][lane] = states[lane < count ? lane : 0].words[i];
    }
    for (size_t offset = 0; offset < blocks * BLOCK; offset += BLOCK) {
        Streams words[WORDS], rows[MD5_STREAMS], other[MD5_STREAMS];
        for (int half = 0; half < 2; half++) {
            for (int lane = 0; lane < MD5_STREAMS; lane++) {
                memcpy(&rows[lane], messages[lane] + offset + half * BLOCK / 2, BLOCK / 2);
            }
            TRANSPOSE_EIGHT(rows, other)
            TRANSPOSE_EIGHT(other, rows)
            TRANSPOSE_EIGHT(rows, words + half * WORDS / 2)
        }
        Streams a = sums[0], b = sums[1], c = sums[2], d = sums[3];
        ALL_STEPS
        sums[0] += a, sums[1] += b, sums[2] += c, sums[3] += d;
    }
    for (int lane = 0; lane < count; lane++) {
        for (int i = 0; i < 4; i++) states[lane].words[i] = sums[i][lane];
    }
}

// Two messages that go on: in ordinary registers, whose steps take half as long as those of vectors.

static inline uint32_t word_of(const uint8_t *block, int index) {
    const uint8_t *bytes = block + 4 * index;
    return bytes[0] | bytes[1] << 8 | bytes[2] << 16 | (uint32_t)bytes[3] << 24;
}

/// What does not depend on the step before is added first; the empty statement keeps the compiler from choosing another order.
#define SCALAR_STEP(f, a, b, c, d, block, word, constant, shift)                                                     \
    a += word_of(block, word) + constant + EARLY_##f(c, d);                                                          \
    __asm__("" : "+r"(a));                                                                                           \
    a += LATE_##f(b, c, d);                                                                                          \
    a = ROTATE(a, shift) + b;
#define EARLY_F(y, z) 0
#define EARLY_G(y, z) ((y) & ~(z))
#define EARLY_H(y, z) 0
#define EARLY_I(y, z) 0
#define LATE_F(x, y, z) F(x, y, z)
#define LATE_G(x, y, z) ((x) & (z))
#define LATE_H(x, y, z) H(x, y, z)
#define LATE_I(x, y, z) I(x, y, z)
#undef STEP
#define STEP(f, a, b, c, d, word, constant, shift)                                                                   \
    SCALAR_STEP(f, a##1, b##1, c##1, d##1, one, word, constant, shift)                                               \
    SCALAR_STEP(f, a##2, b##2, c##2, d##2, two, word, constant, shift)

/// Takes `blocks` blocks of each of two messages.
static void pair_blocks(uint32_t *first, const uint8_t *one, uint32_t *second, const uint8_t *two, size_t blocks) {
    for (; blocks > 0; blocks--, one += BLOCK, two += BLOCK) {
        uint32_t a1 = first[0], b1 = first[1], c1 = first[2], d1 = first[3];
        uint32_t a2 = second[0], b2 = second[1], c2 = second[2], d2 = second[3];
        ALL_STEPS
        first[0] += a1, first[1] += b1, first[2] += c1, first[3] += d1;
        second[0] += a2, second[1] += b2, second[2] += c2, second[3] += d2;
    }
}

#undef STEP
#define STEP(f, a, b, c, d, word, constant, shift) SCALAR_STEP(f, a, b, c, d, message, word, constant, shift)

static void single_blocks(uint32_t *words, const uint8_t *message, size_t blocks) {
    uint32_t sums[4] = {words[0], words[1], words[2], words[3]};
    for (; blocks > 0; blocks--, message += BLOCK) {
        uint32_t a = sums[0], b = sums[1], c = sums[2], d = sums[3];
        ALL_STEPS
        sums[0] += a, sums[1] += b, sums[2] += c, sums[3] += d;
    }
    memcpy(words, sums, sizeof sums);
}

/// Adds bytes that don't go beyond the end of the block under way.
static void gather(MD5State *state, const uint8_t *bytes, size_t length) {
    if (length == 0) return;
    memcpy(state->rest + state->length % BLOCK, bytes, length);
    state->length += length;
    if (state->length % BLOCK == 0) single_blocks(state->words, state->rest, 1);
}

/// Adds what the block under way still takes, if one is. How many bytes that are.
static size_t fill(MD5State *state, const uint8_t *bytes, size_t length) {
    size_t room = (BLOCK - state->length % BLOCK) % BLOCK, taken = room < length ? room : length;
    gather(state, bytes, taken);
    return taken;
}

/// Adds what follows `blocks` blocks that are in the state's words already.
static void add_rest(MD5State *state, const uint8_t *bytes, size_t length, size_t blocks) {
    size_t whole = length / BLOCK;
    single_blocks(state->words, bytes + blocks * BLOCK, whole - blocks);
    state->length += whole * BLOCK;
    gather(state, bytes + whole * BLOCK, length % BLOCK);
}

MD5State md5_begin(void) { return (MD5State){.words = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476}}; }

void md5_add(MD5State *state, const void *message, size_t length) {
    if (length == 0) return;
    size_t taken = fill(state, message, length);
    add_rest(state, (const uint8_t *)message + taken, length - taken, 0);
}

void md5_add_to_each(int count, MD5State *states, const uint8_t *const *bytes, size_t length) {
    if (length == 0) return;
    const uint8_t *next[MD5_STREAMS];
    size_t blocks = count > 1 ? length / BLOCK : 0, left[MD5_STREAMS];
    for (int lane = 0; lane < count; lane++) {
        size_t taken = fill(&states[lane], bytes[lane], length);
        next[lane] = bytes[lane] + taken, left[lane] = length - taken;
        if (left[lane] / BLOCK < blocks) blocks = left[lane] / BLOCK;
    }
    if (count == 2) pair_blocks(states[0].words, next[0], states[1].words, next[1], blocks);
    if (count > 2) stream_blocks(count, states, next, blocks);
    for (int lane = 0; lane < count; lane++) add_rest(&states[lane], next[lane], left[lane], blocks);
}

void md5_add_to_both(MD5State *first, MD5State *second, const void *message, size_t length) {
    if (length == 0) return;
    const uint8_t *bytes = message;
    size_t one = fill(first, bytes, length), two = fill(second, bytes, length);
    size_t blocks = (length - (one > two ? one : two)) / BLOCK;
    pair_blocks(first->words, bytes + one, second->words, bytes + two, blocks);
    add_rest(first, bytes + one, length - one, blocks);
    add_rest(second, bytes + two, length - two, blocks);
}

void md5_end(MD5State state, uint8_t *digest) {
    uint8_t tail[2 * BLOCK];
    single_blocks(state.words, tail, pad(tail, state.rest, state.length));
    for (int i = 0; i < 4; i++) put(digest + 4 * i, state.words[i]);
}
