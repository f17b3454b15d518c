import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

/// A request to raise or list the fences of a device.
struct FenceCall: Sendable {
    private let server: ObjectServer
    private let log: DeviceLog
    private let call: ServerCall

    static func run(_ request: FenceRequest, on server: ObjectServer, call: ServerCall) {
        guard let log = server.device(request.device, call: call) else { return }
        let handler = FenceCall(server: server, log: log, call: call)
        switch request.step {
        case .raise(let fence, let ringsVersion): handler.raise(fence, ringsVersion)
        case .list(let last, let digest): handler.list(after: last, unlessDigest: digest)
        }
    }

    private func raise(_ fence: ContainerEpoch, _ ringsVersion: UInt64) {
        guard checkRings(ringsVersion) else { return }
        log.workers.run(on: call.eventLoop, inBackground: false) {
            try log.fences.raise([fence.container: fence.epoch])
        }.whenComplete { result in
            if case .failure(let error) = result { return call.reply(.failed(StorageFailure(ofJob: error))) }
            replyAfterWrites(below: fence, ringsVersion)
        }
    }

    /// A sender with older rings would not count a device that has already taken over partitions from this one.
    private func checkRings(_ version: UInt64) -> Bool {
        guard version > 0, let desk = server.fetchers.withLock({ $0 }), desk.ringsVersion() > version else {
            return true
        }
        call.reply(.failed(StorageFailure(.busy, "the node has a newer cluster map")))
        return false
    }

    private func replyAfterWrites(below fence: ContainerEpoch, _ ringsVersion: UInt64) {
        if !log.fences.hasWrites(to: fence.container, below: fence.epoch) {
            guard checkRings(ringsVersion) else { return }
            // Its proxy writes without stamps, so the sender has to wait for the leases.
            guard server.fenceHooks?.hasStamps() ?? true else {
                return call.reply(.failed(StorageFailure(.busy, "the node takes the upgrade for unfinished")))
            }
            let own = ContainerEpoch(container: fence.container, epoch: log.fences.fence(of: fence.container))
            return call.reply(response([own]))
        }
        guard call.eventLoop.now < call.deadline else {
            return call.reply(.failed(StorageFailure(.deadline, "earlier writes have not ended")))
        }
        call.eventLoop.scheduleTask(in: .milliseconds(1)) { replyAfterWrites(below: fence, ringsVersion) }
    }

    private func list(after last: PathHash?, unlessDigest digest: UInt64) {
        guard log.fences.digest != digest else { return call.reply(response([])) }
        log.reply(to: call, inBackground: true) {
            let rest = log.fences.all.filter { fence in last.map { $0 < fence.key } ?? true }
            let page = rest.sorted { $0.key < $1.key }.prefix(FenceRequest.pageSize)
            return response(page.map { ContainerEpoch(container: $0.key, epoch: $0.value) })
        }
    }

    private func response(_ fences: [ContainerEpoch]) -> StorageReply {
        .replication(.fences(fences, isInSync: !log.isUncertain))
    }
}

extension Fences {
    /// The refusal for a stamp that is below its container's fence.
    func refusal(of stamp: ContainerEpoch?) -> StorageReply? {
        guard let stamp, case let fence = fence(of: stamp.container), stamp.epoch < fence else { return nil }
        return .failed(.closed(fence: fence))
    }
}
