// What the digests that run in vector lanes have in common.
#pragma once
#include "digest.h"

#if defined(__x86_64__)
/// Compiled for several processors; the program takes what the one at hand can do.
#define FOR_EACH_PROCESSOR __attribute__((target_clones("avx512f", "avx2", "default")))
#else
#define FOR_EACH_PROCESSOR
#endif

/// The same word of eight messages: with AVX2, one register.
typedef uint32_t Streams __attribute__((vector_size(MD5_STREAMS * sizeof(uint32_t))));

#define LOWER_QUARTERS 0, 8, 1, 9, 2, 10, 3, 11
#define UPPER_QUARTERS 4, 12, 5, 13, 6, 14, 7, 15
/// Interleaves eight rows of eight. After three of these rows are columns.
#define TRANSPOSE_EIGHT(from, to)                                                                                    \
    for (int i = 0; i < 4; i++) {                                                                                    \
        (to)[2 * i] = __builtin_shufflevector((from)[i], (from)[i + 4], LOWER_QUARTERS);                             \
        (to)[2 * i + 1] = __builtin_shufflevector((from)[i], (from)[i + 4], UPPER_QUARTERS);                         \
    }
