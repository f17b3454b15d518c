package import Daemon
package import NIOCore

/// Runs a worker's pass on all devices at once, so that a slow one holds up no other.
///
/// A device that is still busy when the pass ends goes on by itself, and later passes leave it out until it is done.
/// For operators, the pass lasts until all devices are done.
/// Unchecked: everything happens on `eventLoop`.
package final class DeviceLanes: @unchecked Sendable {
    /// How long a pass waits for its devices.
    private static let patience = TimeAmount.seconds(30)

    private let control: WorkerControl
    private let eventLoop: any EventLoop
    private var busy: Set<ObjectIdentifier> = []

    package init(of control: WorkerControl, on eventLoop: any EventLoop) {
        self.control = control
        self.eventLoop = eventLoop
    }

    /// Whether no device is being worked on.
    package var isIdle: Bool { busy.isEmpty }

    /// Never fails.
    package func run<Device: AnyObject>(
        _ devices: [UInt16: Device], _ body: (UInt16, Device) -> EventLoopFuture<Void>
    ) -> EventLoopFuture<Void> {
        if isIdle { control.beginPass(total: nil) }
        // All are busy before the first one starts, which may end at once.
        let free = devices.sorted { $0.key < $1.key }.filter { busy.insert(ObjectIdentifier($0.value)).inserted }
        if isIdle { control.endPass() }
        let lanes = free.map { id, device in
            body(id, device).assumeIsolated().always { [self] _ in
                busy.remove(ObjectIdentifier(device))
                if isIdle { control.endPass() }
            }.nonisolated()
        }
        let promise = eventLoop.makePromise(of: Void.self)
        let timeout = eventLoop.scheduleTask(in: Self.patience) { promise.succeed() }
        EventLoopFuture.andAllComplete(lanes, on: eventLoop).whenComplete { _ in
            timeout.cancel()
            promise.succeed()
        }
        return promise.futureResult
    }
}
