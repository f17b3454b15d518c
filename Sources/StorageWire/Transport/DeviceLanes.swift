package import NIOCore

/// Runs a worker's pass on all devices at once, so that a slow one holds up no other.
///
/// A device that is still busy when the pass ends goes on by itself, and later passes leave it out until it is done.
/// Unchecked: everything happens on `eventLoop`.
package final class DeviceLanes: @unchecked Sendable {
    /// How long a pass waits for its devices.
    private static let patience = TimeAmount.seconds(30)

    private let eventLoop: any EventLoop
    private var busy: Set<ObjectIdentifier> = []

    package init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    /// Whether no device is being worked on.
    package var isIdle: Bool { busy.isEmpty }

    /// Never fails.
    package func run<Device: AnyObject>(
        _ devices: [UInt16: Device], _ body: (UInt16, Device) -> EventLoopFuture<Void>
    ) -> EventLoopFuture<Void> {
        var lanes: [EventLoopFuture<Void>] = []
        for (id, device) in devices.sorted(by: { $0.key < $1.key }) where busy.insert(ObjectIdentifier(device)).inserted
        {
            lanes.append(
                body(id, device).assumeIsolated().always { [self] _ in busy.remove(ObjectIdentifier(device)) }
                    .nonisolated())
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
