// The C headers that this target needs, which scripts/install-dependencies also looks for.
#include <highwayhash/c_bindings.h>
#include <msgpack/unpack.h>
#include <msgpack/unpack_define.h>
#include <xxhash.h>
