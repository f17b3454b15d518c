import Daemon
import Glibc
import JSON

/// `DIR/state.json`: how new the data directory is, compared with the copies of its state on the data disks.
package struct StateRecord: Codable, Equatable, Sendable {
    /// Rises with each change, and is recorded here before any disk gets it. It is at least the time of the change in
    /// milliseconds, so that what earlier releases wrote, which has only a time, can be compared with it.
    package var sequence: Int
    /// `backup restore` was given another database, which the disks' `member.json` does not know.
    package var keepsOptions = false
    /// The users are lost, and the next first user has to own all accounts.
    package var needsAdministrator = false

    package static let name = "state.json"
    /// The file that keeps a member from voting after its map has come from a copy.
    package static let voteHoldMark = "vote-hold"
    private static let version = 1

    package init(sequence: Int) { self.sequence = sequence }

    /// Without a readable file, the directory is as new as `member.json`, which earlier releases write at each start.
    /// A full disk can leave the file torn, so only a complete one with a wrong field is an error.
    package init(_ directory: ClusterDirectory) throws {
        let file = JSONFile(directory.file(Self.name), version: Self.version, advice: "Remove the file")
        if let bytes = try? AtomicFile.read(file.path, limit: 4096), (try? JSONValue(parsing: bytes)) != nil {
            self = try file.decode(Self.self, from: bytes)
            if Self.sequences.contains(sequence) { return }
        }
        var facts = stat()
        self = StateRecord(sequence: stat(directory.file("member.json"), &facts) == 0 ? facts.st_mtim.tv_sec * 1000 : 0)
    }

    /// Those that can be raised without overflowing.
    package static let sequences = 0..<(1 << 53)

    package func write(to directory: ClusterDirectory) throws {
        let path = directory.file(Self.name)
        let bytes = JSONFile(path, version: Self.version).encode(self)
        do { try AtomicFile.write(bytes, to: path, mode: 0o600) } catch {
            if AtomicFile.overwrite(json: bytes, at: path) { return }
            try AtomicFile.write(bytes, to: path, mode: 0o600, usesReserve: true)
        }
    }
}
