import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

extension ObjectServer {
    func fence(_ request: FenceRequest, call: ServerCall) {
        guard let log = device(request.device, call: call) else { return }
        switch request.step {
        case .raise(let fence, let ringsVersion):
            guard checkRings(ringsVersion, call) else { return }
            log.workers.run(on: call.eventLoop, inBackground: false) {
                try log.fences.raise([fence.container: fence.epoch])
            }.whenComplete { [self] result in
                if case .failure(let error) = result { return call.reply(.failed(StorageFailure(ofJob: error))) }
                replyAfterWrites(below: fence, ringsVersion, log, call)
            }
        case .list(let last, let digest):
            guard log.fences.digest != digest else {
                return call.reply(.replication(.fences([], isInSync: !log.isUncertain)))
            }
            log.reply(to: call, inBackground: true) {
                let rest = log.fences.all.filter { fence in last.map { $0 < fence.key } ?? true }
                let page = rest.sorted { $0.key < $1.key }.prefix(FenceRequest.pageSize)
                let fences = page.map { ContainerEpoch(container: $0.key, epoch: $0.value) }
                return .replication(.fences(fences, isInSync: !log.isUncertain))
            }
        }
    }

    /// A sender with older rings would not count a device that has already taken over partitions from this one.
    private func checkRings(_ version: UInt64, _ call: ServerCall) -> Bool {
        guard version > 0, let desk = fetchers.withLock({ $0 }), desk.ringsVersion() > version else { return true }
        call.reply(.failed(StorageFailure(.busy, "the node has a newer cluster map")))
        return false
    }

    private func replyAfterWrites(below fence: ContainerEpoch, _ rings: UInt64, _ log: DeviceLog, _ call: ServerCall) {
        if !log.fences.hasWrites(to: fence.container, below: fence.epoch) {
            guard checkRings(rings, call) else { return }
            let own = ContainerEpoch(container: fence.container, epoch: log.fences.fence(of: fence.container))
            return call.reply(.replication(.fences([own], isInSync: !log.isUncertain)))
        }
        guard call.eventLoop.now < call.deadline else {
            return call.reply(.failed(StorageFailure(.deadline, "earlier writes have not ended")))
        }
        call.eventLoop.scheduleTask(in: .milliseconds(1)) { [self] in replyAfterWrites(below: fence, rings, log, call) }
    }
}

extension DeviceLog {
    /// The refusal for a stamp that is below its container's fence.
    func refusal(of stamp: ContainerEpoch?) -> StorageReply? {
        guard let stamp, case let fence = fences.fence(of: stamp.container), stamp.epoch < fence else { return nil }
        return .failed(.closed(fence: fence))
    }
}
