internal import Daemon
internal import NIOCore
internal import ObjectServer
internal import Proxy
internal import StorageWire

extension FenceHooks {
    init(_ rings: CurrentRings, _ surroundings: StorageServices.Surroundings) {
        let records = FencedRecords(
            eventLoop: surroundings.group.next(), workers: surroundings.workers,
            timestamps: TimestampSource(tieBreak: surroundings.tieBreak, clock: surroundings.clock),
            limits: surroundings.limits, keys: surroundings.objectKeys, foreignSources: surroundings.foreignSources
        ) { [nodes = surroundings.nodes] in rings.now.cluster(nodes) }
        self.init(
            hasStamps: { rings.now.formats >= .release1Point1 }, epoch: { FencedRecords.epoch(of: $0) },
            adopt: { records.adopt($0, at: $1, fence: $2) }, expire: { records.expire($0, policy: $1, at: $2) })
    }
}
