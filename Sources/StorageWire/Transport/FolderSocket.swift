import Daemon
import Glibc
package import NIOCore

/// A Unix socket in a data directory, where only the directory's owner can listen.
///
/// An address has room for only 107 bytes, and the directory may be deeper. So it is named through a descriptor.
package struct FolderSocket: Sendable {
    private let folder: String
    private let name: String
    private var path: String { "\(folder)/\(name)" }

    /// Where a node's `StorageServer` serves the exports of its machine.
    package static let storageName = "storage.sock"
    /// `O_PATH`, which Swift's Glibc module hides.
    private static let pathOnly: Int32 = 0o10_000_000

    package init(_ name: String, in folder: String) {
        self.folder = folder
        self.name = name
    }

    /// Replaces an earlier socket, and returns the new one's descriptor.
    package func listen(type: Int32) throws -> Int32 {
        let directory = try FileError.check("open", folder) { open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC) }
        defer { close(directory) }
        let address = try SocketAddress(unixDomainSocketPath: "/proc/self/fd/\(directory)/\(name)")
        let listener = try FileError.check("create", path) { socket(AF_UNIX, type, 0) }
        unlink(path)
        // Nobody can connect before `listen`, and by then the mode is set.
        guard address.withSockAddr({ bind(listener, $0, socklen_t($1)) }) == 0, chmod(path, 0o600) == 0,
            Glibc.listen(listener, SOMAXCONN) == 0
        else {
            let error = FileError(operation: "listen on", path: path, code: errno)
            close(listener)
            throw error
        }
        return listener
    }

    /// Gives `connect` an address that is valid until it returns. `nil` if there is no socket.
    package func withAddress<Value>(_ connect: (SocketAddress) -> Value?) -> Value? {
        // The caller may run as root, so it follows no link that the directory's owner has put there.
        let file = open(path, Self.pathOnly | O_NOFOLLOW | O_CLOEXEC)
        guard file >= 0 else { return nil }
        defer { close(file) }
        return (try? SocketAddress(unixDomainSocketPath: "/proc/self/fd/\(file)")).flatMap(connect)
    }

    /// A connected stream, without waiting; `nil` if nobody listens, or the backlog is full.
    func connectStream() -> Int32? {
        withAddress { address in
            let stream = socket(AF_UNIX, Self.streamType, 0)
            guard stream >= 0 else { return nil }
            if address.withSockAddr({ connect(stream, $0, socklen_t($1)) }) == 0 { return stream }
            close(stream)
            return nil
        }
    }

    static let streamType = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
}
