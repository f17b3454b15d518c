import Access
import ClusterMap
import Daemon
import DeviceLog
import Glibc
import Membership

/// The data directory of a simulated member. Files are replaced in the steps of `AtomicFile`, and each step can fail.
final class MemberDisk: MapStorage, UserStorage, @unchecked Sendable {
    // Unchecked: only one thread runs at a time.
    let files: FaultyFileSystem
    /// Of the users file.
    let path = "/data/users.json"
    var beforeWrite: () -> Void = {}
    private let clusterKey: ClusterKey
    private var usersVersion = 0
    private var drafts = 0

    init(seed: UInt64, clusterKey: ClusterKey) {
        files = FaultyFileSystem(seed: seed)
        self.clusterKey = clusterKey
    }

    func read(_ path: String, limit: Int) throws(Daemon.FileError) -> [UInt8]? {
        guard files.contents().contains(where: { $0.path == path }) else { return nil }
        do {
            let file = try files.open(path, .read)
            var bytes = [UInt8](repeating: 0, count: Int(try file.length()))
            _ = try bytes.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
            return bytes
        } catch { throw Daemon.FileError(operation: "read", path: path, code: EIO) }
    }

    func replace(_ path: String, with bytes: [UInt8]) throws(Daemon.FileError) {
        beforeWrite()
        if path == self.path { usersVersion += 1 }
        drafts += 1
        let draft = "\(path).\(drafts).new"
        do {
            let file = try files.open(draft, .create)
            try bytes.withUnsafeBytes { try file.write($0, at: 0) }
            try file.sync()
            try files.rename(draft, to: path)
            try files.syncDirectory("/data")
        } catch { throw Daemon.FileError(operation: "write", path: path, code: EIO) }
    }

    func fileVersion() -> FileVersion? { FileVersion(usersVersion) }

    func load(knowing known: UserFile?) throws(UserStore.Failure) -> UserFile {
        let text: [UInt8]?
        do { text = try read(path, limit: .max) } catch { throw .system(step: "read", code: error.code) }
        guard let text, !text.isEmpty else { return UserFile(clusterKey: clusterKey) }
        do { return try UserFile(parsing: text, clusterKey: clusterKey, knowing: known) } catch {
            throw .content(error)
        }
    }

    func edit<Result>(
        knowing known: UserFile?, _ change: (inout UserFile) throws(UserFile.Failure) -> Result
    ) throws(UserStore.Failure) -> Result {
        var users = try load(knowing: known)
        let result: Result
        do { result = try change(&users) } catch { throw .content(error) }
        do { try replace(path, with: users.serialized()) } catch { throw .system(step: "write", code: error.code) }
        return result
    }
}
