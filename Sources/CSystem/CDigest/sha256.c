// SHA-256 (FIPS 180-4) of several messages at once. A single one is left to libcrypto.
#define OPENSSL_SUPPRESS_DEPRECATED
#include "lanes.h"
#include <openssl/sha.h>
#include <string.h>
#if defined(__x86_64__)
#include <cpuid.h>
#endif

enum { BLOCK = 64, WORDS = 16, ROUNDS = 64, FEWEST_LANES = 3 };

static const uint32_t constants[ROUNDS] = {
    0x428a2f98, 0x71374491, 0xb5c0fbcf, 0xe9b5dba5, 0x3956c25b, 0x59f111f1, 0x923f82a4, 0xab1c5ed5,
    0xd807aa98, 0x12835b01, 0x243185be, 0x550c7dc3, 0x72be5d74, 0x80deb1fe, 0x9bdc06a7, 0xc19bf174,
    0xe49b69c1, 0xefbe4786, 0x0fc19dc6, 0x240ca1cc, 0x2de92c6f, 0x4a7484aa, 0x5cb0a9dc, 0x76f988da,
    0x983e5152, 0xa831c66d, 0xb00327c8, 0xbf597fc7, 0xc6e00bf3, 0xd5a79147, 0x06ca6351, 0x14292967,
    0x27b70a85, 0x2e1b2138, 0x4d2c6dfc, 0x53380d13, 0x650a7354, 0x766a0abb, 0x81c2c92e, 0x92722c85,
    0xa2bfe8a1, 0xa81a664b, 0xc24b8b70, 0xc76c51a3, 0xd192e819, 0xd6990624, 0xf40e3585, 0x106aa070,
    0x19a4c116, 0x1e376c08, 0x2748774c, 0x34b0bcb5, 0x391c0cb3, 0x4ed8aa4a, 0x5b9cca4f, 0x682e6ff3,
    0x748f82ee, 0x78a5636f, 0x84c87814, 0x8cc70208, 0x90befffa, 0xa4506ceb, 0xbef9a3f7, 0xc67178f2,
};

#define RIGHT(x, n) (((x) >> (n)) | ((x) << (32 - (n))))

typedef uint8_t Bytes __attribute__((vector_size(sizeof(Streams))));
#define SWAPPED(i) i + 3, i + 2, i + 1, i

/// Takes `blocks` blocks of each of `count` messages. The other lanes repeat the first.
FOR_EACH_PROCESSOR static void lane_blocks(int count, SHA256State *states, const uint8_t **messages, size_t blocks) {
    Streams sums[8];
    for (int lane = 0; lane < MD5_STREAMS; lane++) {
        if (lane >= count) messages[lane] = messages[0];
        for (int i = 0; i < 8; i++) sums[i][lane] = states[lane < count ? lane : 0].words[i];
    }
    for (size_t offset = 0; offset < blocks * BLOCK; offset += BLOCK) {
        Streams words[WORDS], rows[MD5_STREAMS], other[MD5_STREAMS];
        for (int half = 0; half < 2; half++) {
            for (int lane = 0; lane < MD5_STREAMS; lane++) {
                Bytes row;
                memcpy(&row, messages[lane] + offset + half * BLOCK / 2, BLOCK / 2);
                rows[lane] = (Streams)__builtin_shufflevector(
                    row, row, SWAPPED(0), SWAPPED(4), SWAPPED(8), SWAPPED(12), SWAPPED(16), SWAPPED(20), SWAPPED(24),
                    SWAPPED(28));
            }
            TRANSPOSE_EIGHT(rows, other)
            TRANSPOSE_EIGHT(other, rows)
            TRANSPOSE_EIGHT(rows, words + half * WORDS / 2)
        }
        Streams a = sums[0], b = sums[1], c = sums[2], d = sums[3], e = sums[4], f = sums[5], g = sums[6], h = sums[7];
#pragma clang loop unroll(full)
        for (int round = 0; round < ROUNDS; round++) {
            if (round >= WORDS) {
                const Streams early = words[(round + 1) % WORDS], late = words[(round + 14) % WORDS];
                words[round % WORDS] += (RIGHT(early, 7) ^ RIGHT(early, 18) ^ early >> 3) + words[(round + 9) % WORDS] +
                                        (RIGHT(late, 17) ^ RIGHT(late, 19) ^ late >> 10);
            }
            const Streams first = h + (RIGHT(e, 6) ^ RIGHT(e, 11) ^ RIGHT(e, 25)) + (g ^ (e & (f ^ g))) +
                                  constants[round] + words[round % WORDS];
            const Streams second = (RIGHT(a, 2) ^ RIGHT(a, 13) ^ RIGHT(a, 22)) + (b ^ ((a ^ b) & (b ^ c)));
            h = g, g = f, f = e, e = d + first, d = c, c = b, b = a, a = first + second;
        }
        sums[0] += a, sums[1] += b, sums[2] += c, sums[3] += d, sums[4] += e, sums[5] += f, sums[6] += g, sums[7] += h;
    }
    for (int lane = 0; lane < count; lane++) {
        for (int i = 0; i < 8; i++) states[lane].words[i] = sums[i][lane];
        states[lane].length += blocks * BLOCK;
    }
}

/// Only these functions of libcrypto let a hash go on from given words.
static void single_blocks(uint32_t *words, const uint8_t *message, size_t blocks) {
    SHA256_CTX context;
    SHA256_Init(&context);
    memcpy(context.h, words, sizeof context.h);
    SHA256_Update(&context, message, blocks * BLOCK);
    memcpy(words, context.h, sizeof context.h);
}

static void add(SHA256State *state, const uint8_t *bytes, size_t length) {
    while (length > 0) {
        const size_t used = state->length % BLOCK;
        size_t taken = length / BLOCK * BLOCK;
        if (used == 0 && taken > 0) {
            single_blocks(state->words, bytes, taken / BLOCK);
        } else {
            taken = length < BLOCK - used ? length : BLOCK - used;
            memcpy(state->rest + used, bytes, taken);
            if (used + taken == BLOCK) single_blocks(state->words, state->rest, 1);
        }
        state->length += taken, bytes += taken, length -= taken;
    }
}

SHA256State sha256_begin(void) {
    SHA256_CTX context;
    SHA256_Init(&context);
    SHA256State state = {0};
    memcpy(state.words, context.h, sizeof state.words);
    return state;
}

void sha256_add_to_each(int count, SHA256State *states, const uint8_t *const *bytes, size_t length) {
    if (length == 0) return;
    const uint8_t *next[MD5_STREAMS];
    size_t blocks = count >= FEWEST_LANES ? length / BLOCK : 0, left[MD5_STREAMS];
    for (int lane = 0; lane < count; lane++) {
        const size_t room = (BLOCK - states[lane].length % BLOCK) % BLOCK, taken = room < length ? room : length;
        add(&states[lane], bytes[lane], taken);
        next[lane] = bytes[lane] + taken, left[lane] = length - taken;
        if (left[lane] / BLOCK < blocks) blocks = left[lane] / BLOCK;
    }
    if (blocks > 0) lane_blocks(count, states, next, blocks);
    for (int lane = 0; lane < count; lane++) {
        add(&states[lane], next[lane] + blocks * BLOCK, left[lane] - blocks * BLOCK);
    }
}

void sha256_end(SHA256State state, uint8_t *digest) {
    uint8_t tail[2 * BLOCK] = {0x80};
    const size_t size = (state.length % BLOCK < BLOCK - 8 ? BLOCK : 2 * BLOCK) - state.length % BLOCK;
    for (int i = 0; i < 8; i++) tail[size - 1 - i] = (uint8_t)(state.length * 8 >> (8 * i));
    add(&state, tail, size);
    for (int i = 0; i < 32; i++) digest[i] = (uint8_t)(state.words[i / 4] >> (24 - 8 * (i % 4)));
}

int sha256_lanes_pay(void) {
#if defined(__x86_64__)
    unsigned a, b, c, d;
    return __builtin_cpu_supports("avx2") && __get_cpuid_count(7, 0, &a, &b, &c, &d) && !(b & bit_SHA);
#else
    return 0;
#endif
}
