import Daemon
import Glibc

/// A database file that Open vSwitch refuses to read, for example a Raft log that lost an entry on a full disk.
///
/// All that these databases hold is derived from the networking service's tables, so a new one can take its place.
enum DamagedDatabase {
    /// A program that fails for another reason, such as a lock or a lack of memory, must not cost its file.
    private static let symptoms = [
        "error reading record", "raft header", "cannot identify file type", "unexpected file format",
        "should have hash", "server does not belong to cluster",
    ]

    static func isReported(by error: any Error) -> Bool {
        let text = "\(error)"
        return symptoms.contains { text.contains($0) }
    }

    static func wasSetAside(_ file: String) -> Bool { access(file + ".damaged", F_OK) == 0 }

    /// Keeps the files for inspection in place of earlier damaged ones, and returns the error for the log.
    static func setAside(_ files: [String], because error: any Error) throws -> HostNetworkError {
        for file in files where rename(file, file + ".damaged") != 0 && errno != ENOENT {
            throw FileError(operation: "rename", path: file, code: errno)
        }
        return HostNetworkError("a damaged database was set aside, and will be rebuilt: \(error)")
    }
}
