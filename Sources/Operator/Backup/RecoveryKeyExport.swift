import ClusterMap
import Daemon
import Glibc
package import LocalNode

/// `ringfort backup key`: hands the recovery key out, and records that `doctor` need no longer ask for it.
package struct RecoveryKeyExport {
    package let key: RecoveryKey
    private let directory: ClusterDirectory

    package init(_ directory: ClusterDirectory) throws {
        self.directory = directory
        key = try directory.open().recoveryKey
    }

    /// Creates a file that belongs to the user who ran the command.
    package func write(toFile file: String) throws {
        let node = try MemberFile.open(directory)?.node
        let devices = try node.flatMap { try directory.storedMap()?.devices(of: $0) } ?? []
        let own = (["."] + devices.map { $0.path }).map { directory.resolved($0) }
        try FileOwner.asCaller {
            let folder = ClusterDirectory(".").resolved(FileStream.parent(of: file))
            if let holder = own.first(where: { (folder + "/").hasPrefix($0 + "/") }) {
                throw CommandError("the key must not be lost or stolen together with \(holder): name a file elsewhere")
            }
            let output = try FileStream(creating: file)
            try output.write(Array((key.text + "\n").utf8))
            try output.sync()
            try AtomicFile.syncDirectory(folder)
        }
    }

    package func noteSaved() throws {
        // An empty file fits on a full disk.
        try AtomicFile.update([UInt8](), at: directory.file(RecoveryKey.savedMark), mode: 0o600)
    }
}
