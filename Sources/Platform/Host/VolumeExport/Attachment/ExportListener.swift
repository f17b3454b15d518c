import Daemon
import Glibc
package import LocalNode
import StorageWire
import Synchronization

/// The node's side of `DIR/exports.sock`, where the exports of this machine ask about their attachments.
///
/// Only the owner of the data directory and root can connect.
package final class ExportListener: Sendable {
    private let path: String
    private let descriptor: Int32
    private let threads = Mutex<[ServiceThread]>([])
    private let isClosed = Atomic(false)

    private static let threadCount = 4
    private static let pauseMicroseconds: UInt32 = 100_000

    /// Listens, in place of a socket that a killed node has left. The caller holds the directory's lock.
    ///
    /// - Parameter handle: called on several threads at once; it may block.
    package init(
        in directory: ClusterDirectory, handle: @escaping @Sendable (ExportRequest) throws -> ExportResponse
    ) throws {
        path = directory.file(ExportConnection.socketName)
        descriptor = try FolderSocket(ExportConnection.socketName, in: directory.path)
            .listen(type: ExportConnection.socketType)
        do {
            for _ in 0..<Self.threadCount {
                let thread = try ServiceThread(named: "exports") { [self] in serve(handle) }
                threads.withLock { $0.append(thread) }
            }
        } catch {
            close()
            throw error
        }
    }

    /// Removes the socket, and waits for the requests that are running.
    package func close() {
        guard !isClosed.exchange(true, ordering: .sequentiallyConsistent) else { return }
        unlink(path)
        // This wakes the threads that wait in `accept`.
        shutdown(descriptor, Int32(SHUT_RDWR))
        for thread in threads.withLock({ $0 }) { thread.join() }
        Glibc.close(descriptor)
    }

    /// Serves the one request of the export that started this process, on standard input.
    package static func serveParent(_ handle: (ExportRequest) throws -> ExportResponse) {
        ExportConnection(STDIN_FILENO).serve(handle)
    }

    private func serve(_ handle: (ExportRequest) throws -> ExportResponse) {
        while !isClosed.load(ordering: .sequentiallyConsistent) {
            let client = accept(descriptor, nil, nil)
            if client >= 0 {
                _ = fcntl(client, F_SETFD, FD_CLOEXEC)
                ExportConnection(client).serve(handle)
            } else if !isClosed.load(ordering: .sequentiallyConsistent) {
                // The process has no descriptor to spare.
                usleep(Self.pauseMicroseconds)
            }
        }
    }
}
