// Names for code addresses. Nothing here allocates.
#pragma once
#include <stdint.h>

struct code_location {
    /// The file name of the program or library, and the address within it, as `addr2line` takes it.
    const char *file;
    uintptr_t offset;
    /// Mangled; NULL if unknown.
    const char *function;
};

/// Not for two threads at once.
struct code_location locate_code(uintptr_t address);
