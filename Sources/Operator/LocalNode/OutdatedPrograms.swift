import ClusterMap
import Daemon
import Foundation
import Glibc
import NIOCore
import StorageWire

/// Running programs of releases before 1.0, which this one cannot serve.
///
/// A guest's volume export outlives its node's restarts, so it can be older than every node. `packaging/preinst`
/// makes the same search for exports, before this program is unpacked.
extension ClusterDirectory {
    /// Throws if starting this program here would freeze a guest, or cut the node off from the others. Changes nothing.
    package func refuseOutdatedPrograms() throws {
        // The directory's owner may not inspect a process that root has started.
        try FileOwner.asCaller(refuseOutdatedExports)
        try refuseOutdatedNodes()
    }

    private func refuseOutdatedExports() throws {
        var directory = stat()
        guard stat(path, &directory) == 0 else { return }
        let exports = try DirectoryListing.names(in: "/proc").compactMap { ExportProcess(id: $0, of: directory) }
        // A host has many exports of the same program.
        let outdated = Dictionary(grouping: exports, by: \.program).values.filter { $0[0].isOutdated }.joined()
        guard !outdated.isEmpty else { return }
        throw CommandError(
            """
            These use volume exports of a release before 1.0, and their disks would freeze with this version:
            \(Set(outdated.map { "  \($0.user)" }).sorted().joined(separator: "\n"))
            Nothing has been changed. With the previous version running, stop those servers and end those processes. \
            Start them again after the upgrade, or at once if the previous version is 1.0.
            """)
    }

    /// Only before the first start, so that a forgotten node cannot keep an upgraded cluster from restarting.
    private func refuseOutdatedNodes() throws {
        // The start itself repairs or reports damaged files.
        guard let identity = try? load(), identity.finishedFormats == nil, let map = try? storedMap(),
            let own = try? MemberFile.open(self)?.node
        else { return }
        let client = try NodeClient(of: self, identity: identity)
        defer { client.close() }
        let replies = map.nodes.filter { $0.id != own }.map { ($0.name, client.begin(.program, to: $0)) }
        let outdated = try replies.compactMap { name, reply -> String? in
            guard case .failed(let failure) = try reply.wait(), failure == .outdatedPeer else { return nil }
            return name
        }
        guard !outdated.isEmpty else { return }
        throw CommandError(
            """
            These nodes run a release before 1.0, which cannot work with this version: \
            \(outdated.joined(separator: ", ")).
            Nothing has been changed. Stop all nodes before you start the first with this version, or upgrade each \
            to 1.0 first.
            """)
    }
}

/// A process of `ringfort volume export`.
private struct ExportProcess {
    struct Program: Hashable {
        let device: dev_t
        let inode: ino_t
    }

    /// Every release has the first text, and those from 1.0 on also have the second. Both are in `Handshake`.
    private static let markers = (any: "ringfort storage wire client", current: "welcome without an uptime")

    let program: Program
    /// The server that it works for, or the process itself if it was started by hand.
    let user: String
    private let executable: String

    /// `nil` for any other process, one that has ended, and the exports of other data directories.
    init?(id: String, of directory: stat) {
        guard pid_t(id) != nil, let line = try? AtomicFile.read("/proc/\(id)/cmdline", limit: 1 << 16) else {
            return nil
        }
        let arguments = line.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
        var (process, file) = (stat(), stat())
        executable = "/proc/\(id)/exe"
        // Other users cannot read the cluster's key, and must not be able to block a start.
        guard arguments.dropFirst().starts(with: ["volume", "export"]), stat("/proc/\(id)", &process) == 0,
            [0, directory.st_uid].contains(process.st_uid), stat(executable, &file) == 0
        else { return nil }
        let named = arguments.lastIndex(of: "--data").flatMap { arguments.dropFirst($0 + 1).first }
        if let data = named ?? arguments.last(where: { $0.hasPrefix("--data=") }).map({ String($0.dropFirst(7)) }) {
            var own = stat()
            guard stat("/proc/\(id)/\(data.hasPrefix("/") ? "root" : "cwd")/\(data)", &own) == 0,
                (own.st_dev, own.st_ino) == (directory.st_dev, directory.st_ino)
            else { return nil }
        }
        program = Program(device: file.st_dev, inode: file.st_ino)
        // A hypervisor starts it in a directory that is named after the server.
        let folder = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(id)/cwd"))?
            .split(separator: "/").last.map(String.init)
        if arguments.contains("--attachment"), let folder, UUID(uuidString: folder) != nil {
            user = "server \(folder)"
        } else {
            user = "process \(id)"
        }
    }

    /// Searches the program instead of running it, because it may belong to another user, or have lost its libraries.
    var isOutdated: Bool {
        guard let bytes = try? Data(contentsOf: URL(fileURLWithPath: executable), options: .alwaysMapped) else {
            return false
        }
        return bytes.range(of: Data(Self.markers.current.utf8)) == nil
            && bytes.range(of: Data(Self.markers.any.utf8)) != nil
    }
}
