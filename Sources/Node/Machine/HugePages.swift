import Daemon
import Glibc

/// Pages of 2 MiB for the memory of a server: with pages of 4 KiB the processor spends a fifteenth of a small request on finding them.
///
/// The C library asks for them only when its environment says so from the start (glibc.malloc.hugetlb), so the program begins anew with that.
package enum HugePages {
    private static let variable = "GLIBC_TUNABLES"
    private static let tunable = "glibc.malloc.hugetlb"
    /// Set for the second start, which it tells not to begin anew: a program with rights of its own (setcap, setuid) loses the other one.
    private static let mark = "RINGFORT_ASKED_FOR_PAGES"
    private static let mode = "/sys/kernel/mm/transparent_hugepage/enabled"

    /// Returns where they come unasked, are not to be had, or are asked for; otherwise the program starts again, as the same process.
    /// Before anything is opened that another start would open too.
    package static func restartWithThem() {
        guard getenv(mark) == nil else {
            unsetenv(mark)
            return
        }
        let given = getenv(variable).map { String(cString: $0) } ?? ""
        guard !given.contains(tunable), isOnRequest, let program = realpath(OwnProgram.path, nil) else { return }
        setenv(mark, "1", 1)
        setenv(variable, given.isEmpty ? "\(tunable)=1" : "\(given):\(tunable)=1", 1)
        // The process's own copy of the arguments no longer has the secrets.
        execv(program, CommandLine.arguments.map { strdup($0) } + [nil])
        // It goes on without them.
        unsetenv(mark)
        free(program)
    }

    /// Whether the system gives them to those who ask.
    private static var isOnRequest: Bool {
        let file = open(mode, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 64)
        let count = read(file, &text, text.count)
        return count > 0 && String(decoding: text[..<count], as: UTF8.self).contains("[madvise]")
    }
}
