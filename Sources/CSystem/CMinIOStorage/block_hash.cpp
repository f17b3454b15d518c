#include <highwayhash/highwayhash_target.h>
#include <highwayhash/instruction_sets.h>
#include <string.h>

#include "minio_storage.h"

using namespace highwayhash;

int minio_block_is_intact(const void *block, size_t count) {
    // A constant of the format: the hash of the first 100 decimals of pi.
    alignas(32) static const HHKey key = {
        0xcd8a238efa34e74b, 0x528596bbe6833e26, 0x14449fa35d930f04, 0xa036de22139de097};
    alignas(32) HHResult256 hash;
    const char *bytes = static_cast<const char *>(block) + sizeof hash;
#if HH_ARCH_X64
    InstructionSets::Run<HighwayHash>(key, bytes, count - sizeof hash, &hash);
#else
    // The one form that every build of the library has.
    HighwayHash<HH_TARGET_Portable>()(key, bytes, count - sizeof hash, &hash);
#endif
    return memcmp(hash, block, sizeof hash) == 0;
}
