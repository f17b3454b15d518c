import DeviceLog
package import Ring
import Synchronization

/// Tells one worker which containers have changed on each device.
package final class ContainerChangeFeed: Sendable {
    private let server: ContainerServer
    private let cursors = Mutex<[UInt16: TableCursor]>([:])

    package init(_ server: ContainerServer) { self.server = server }

    /// The tables whose head or rows have changed since the last call; `nil` if any may have. Never blocks.
    package func next(on device: UInt16) -> [PathHash]? {
        guard let log = server.devices[device] else { return nil }
        return cursors.withLock { $0[device, default: TableCursor()].advance(in: log, kind: .container) }
    }
}
