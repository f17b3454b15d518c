import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Brings a device the fences that it has missed, because it is new or was unreachable. Bound to its event loop.
struct FenceExchange: Sendable {
    let server: ObjectServer
    let log: DeviceLog
    let eventLoop: any EventLoop

    private static let timeout = TimeAmount.seconds(5)

    /// Returns the devices whose fences could not be learned. Never fails.
    func learn(from others: [UInt16]) -> EventLoopFuture<Set<UInt16>> {
        var unheard: Set<UInt16> = []
        return BoundedTasks.run(others.count, width: 8, on: eventLoop) { index in
            learn(from: others[index], after: nil).assumeIsolated().recover { _ in
                unheard.insert(others[index])
            }.nonisolated()
        }.assumeIsolated().map { unheard }.nonisolated()
    }

    /// To be called between reading records from a device and screening them. If this device has missed a fence, the
    /// source has it, or else the two are no majority.
    ///
    /// - Parameter then: gets the failure if the records must not be stored.
    func learn(fromSource source: UInt16, then: @escaping (StorageFailure?) -> Void) {
        guard server.fenceHooks?.hasStamps() == true else { return then(nil) }
        learn(from: source, after: nil).assumeIsolated().whenComplete { result in
            if case .failure(let error) = result { then(StorageFailure(ofJob: error)) } else { then(nil) }
        }
    }

    private func learn(from other: UInt16, after last: PathHash?) -> EventLoopFuture<Void> {
        guard let node = server.nodes.node(ofDevice: other) else {
            return eventLoop.makeFailedFuture(StorageFailure(.noDevice))
        }
        let request = FenceRequest(device: other, .list(after: last, unlessDigest: log.fences.digest))
        return node.ask(.replication(.fence(request)), within: Self.timeout, on: eventLoop).flatMap { reply in
            guard case .replication(.fences(let page, _)) = reply else {
                return eventLoop.makeFailedFuture(StorageFailure(.unreachable))
            }
            guard let end = page.last?.container else { return eventLoop.makeSucceededVoidFuture() }
            return log.workers.run(on: eventLoop) {
                try log.fences.raise(Dictionary(page.map { ($0.container, $0.epoch) }) { max($0, $1) })
            }.flatMap {
                page.count < FenceRequest.pageSize
                    ? eventLoop.makeSucceededVoidFuture() : learn(from: other, after: end)
            }
        }
    }
}
