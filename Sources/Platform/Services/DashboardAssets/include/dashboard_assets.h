#pragma once
#include <stddef.h>

struct dashboard_asset {
    const char *_Nonnull path;
    /// UTF-8, terminated by a zero.
    const unsigned char *_Nonnull text;
};

/// Templates, panel definitions and the files for browsers.
const struct dashboard_asset *_Nonnull dashboard_assets(size_t *_Nonnull count);

/// noVNC as a tar archive; empty if the program was built without it.
const unsigned char *_Nonnull dashboard_novnc_archive(size_t *_Nonnull size);

/// The same for xterm.js.
const unsigned char *_Nonnull dashboard_xterm_archive(size_t *_Nonnull size);
