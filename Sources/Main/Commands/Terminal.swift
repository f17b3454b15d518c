import Glibc

/// Standard output.
enum Terminal {
    /// Makes what was printed visible to who waits for it: into a pipe it would stay in a buffer. Where nobody reads it any more the command ends.
    static func flush() {
        guard fflush(nil) != 0, errno == EPIPE else { return }
        exit(0)
    }
}
