import Daemon
import Glibc
import Ring

/// What a restore of the data directory tells the next start of the OpenStack services, in files of `DIR/cloud`.
package struct RestoreMarks: Sendable {
    /// The databases come from a file of `ringfort backup create`.
    package struct FromFile: Decodable, Equatable, Sendable {
        /// When the file was made and when it was restored, in seconds since 1970.
        package let created, restored: Int64
        /// Whether the operator wants these rows although there are newer ones.
        package var isRollback = false
        package var liftsRevocations = false
        /// Whether the rows went to PostgreSQL.
        package var isOnServer = false
        /// The directory, within the data directory, of the replaced databases if they are newer than the file.
        package var replaced: String?

        package init(created: Int64, restored: Int64) {
            self.created = created
            self.restored = restored
        }

        package init(from decoder: any Decoder) throws {
            let object = try JSONObject(from: decoder)
            try self.init(created: object["created"], restored: object["restored"])
            isRollback = try object["rollback", default: false]
            liftsRevocations = try object["lift_revocations", default: false]
            isOnServer = try object["on_server", default: false]
            replaced = try object["replaced"]
        }

        package func write(to directory: ClusterDirectory) throws {
            let json = JSONValue(fields: [
                "version": RestoreMarks.version, "created": created, "restored": restored, "rollback": isRollback,
                "lift_revocations": liftsRevocations, "on_server": isOnServer, "replaced": replaced,
            ])
            try AtomicFile.write(json.encoded, to: directory.file(RestoreMarks.fileMark), mode: 0o600)
        }
    }

    private struct FromDisks: Decodable { let withKey: Bool }

    private static let (fileMark, disksMark) = ("cloud/restored-from-file", "cloud/restored-from-disks")
    private static let version = 1
    private static let maxBytes = 1 << 16

    package let fromFile: FromFile?
    /// Whether the directory was rebuilt from the data disks, and whether the cluster got a new key then.
    package let isFromDisks, hasNewKey: Bool
    private let paths: [String]

    package init(_ directory: ClusterDirectory) throws {
        paths = [directory.file(Self.fileMark), directory.file(Self.disksMark)]
        let disks = try JSONFile(paths[1], version: Self.version).read(FromDisks.self, limit: Self.maxBytes)
        isFromDisks = disks != nil
        hasNewKey = disks?.withKey == false
        fromFile = try JSONFile(paths[0], version: Self.version).read(FromFile.self, limit: Self.maxBytes)
    }

    package var isEmpty: Bool { fromFile == nil && !isFromDisks }

    /// Removes the files for good.
    package func clear() throws {
        for path in paths where access(path, F_OK) == 0 {
            guard unlink(path) == 0 else { throw FileError(operation: "remove", path: path, code: errno) }
            try AtomicFile.syncDirectory(String(path[...(path.lastIndex(of: "/") ?? path.startIndex)]))
        }
    }
}
