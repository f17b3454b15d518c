internal import ContainerServer
internal import Daemon
internal import NIOCore
internal import Proxy
internal import Ring
internal import StorageWire

/// The workers that walk the accounts and containers of a node's devices.
extension StorageServices {
    static func reaper(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> AccountReaper {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) {
            containers.deletedAccounts(on: $0, from: $1, limit: 64, eventLoop: eventLoop)
        }
        return AccountReaper(
            eventLoop: eventLoop, workers: surroundings.workers, logger: surroundings.logger, interval: times.interval,
            delay: times.delayReaping, timestamps: surroundings.timestamps, source: source)
    }

    static func sync(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> ContainerSync {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(on: $0, from: $1, withItem: TableHead.syncTo, limit: $2, eventLoop: eventLoop)
        }
        return ContainerSync(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source, isSuspended: surroundings.isSuspended)
    }

    static func sweeper(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> UploadSweeper {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withNamesIn: UploadSweeper.names, orItem: UploadSweeper.item, limit: $2,
                eventLoop: eventLoop)
        }
        return UploadSweeper(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    static func lifecycle(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> LifecycleWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withItem: LifecycleWorker.item, or: S3Item.siteExpiry, byShard: true, limit: $2,
                eventLoop: eventLoop)
        }
        return LifecycleWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source, logger: surroundings.logger)
    }

    static func notifications(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> NotificationWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withNamesIn: NotificationWorker.names, byStripe: true, limit: 256,
                eventLoop: eventLoop)
        }
        return NotificationWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, keys: surroundings.objectKeys, source: source)
    }

    static func inventory(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> InventoryWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withItem: InventoryWorker.item, byShard: true, limit: $2, eventLoop: eventLoop)
        }
        return InventoryWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, keys: surroundings.objectKeys, source: source)
    }

    static func bucketReplication(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> ReplicationWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withItem: ReplicationWorker.item, or: S3Item.sitePeer, byShard: true, limit: $2,
                eventLoop: eventLoop)
        }
        return ReplicationWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, keys: surroundings.objectKeys, source: source,
            isSuspended: surroundings.isSuspended)
    }

    static func rules(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> RuleWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) { device, first, limit in
            containers.tables(
                .container, on: device, from: first, selectedAs: "rules", limit: limit, eventLoop: eventLoop
            ) {
                $0.metadata.contains { !$0.value.isEmpty && RuleWorker.items.contains($0.name) }
            }
        }
        return RuleWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    static func site(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> SiteWorker {
        let (eventLoop, selection) = (surroundings.group.next(), SiteWorker.Selection())
        @Sendable func page(_ kind: TableKind, _ device: UInt16, _ first: PathHash, _ limit: Int)
            -> EventLoopFuture<(tables: [TableHead], next: PathHash?)>
        {
            let (name, condition) = selection.current
            return containers.tables(
                kind, on: device, from: first, selectedAs: name, limit: limit, eventLoop: eventLoop, where: condition)
        }
        return SiteWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, keys: surroundings.objectKeys, selection: selection,
            containers: TableSource(following: containers, rings, surroundings) { page(.container, $0, $1, $2) },
            accounts: TableSource(containers, rings, surroundings) { page(.account, $0, $1, 64) })
    }

    static func snapshots(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> SnapshotWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(following: containers, rings, surroundings) {
            containers.containers(
                on: $0, from: $1, withItem: SnapshotWorker.item, or: SnapshotSchedule.item, limit: $2,
                eventLoop: eventLoop)
        }
        return SnapshotWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    static func fills(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> FillWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) {
            containers.tables(.container, on: $0, from: $1, selectedAs: "fill", limit: 64, eventLoop: eventLoop) {
                head in
                FillWorker.concerns(head)
            }
        }
        return FillWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    static func usage(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> UsageWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) { _, _ in
            eventLoop.makeSucceededFuture((tables: [UsageWorker.table], next: nil))
        }
        return UsageWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    static func conversions(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> ConversionWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) {
            containers.tables(.container, on: $0, from: $1, selectedAs: "conversion", limit: 64, eventLoop: eventLoop) {
                head in
                ConversionWorker.concerns(head)
            }
        }
        // Somebody waits for it to start, and a pass without work reads nothing.
        return ConversionWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: min(times.interval, .seconds(5)),
            timestamps: surroundings.timestamps, source: source, portion: { surroundings.backgroundPortion })
    }

    static func upgrades(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings,
        isInMinIOsPlace: @escaping @Sendable () -> Bool
    ) -> UpgradeWorker {
        let eventLoop = surroundings.group.next()
        let source = TableSource(containers, rings, surroundings) { device, first in
            let isMinIO = isInMinIOsPlace()
            let pages = (rings.now.formats < .release1Point1 ? [] : [TableKind.account, .container]).map { kind in
                containers.tables(
                    kind, on: device, from: first, selectedAs: "upgrade \(isMinIO)", limit: 64, eventLoop: eventLoop
                ) {
                    UpgradeWorker.concerns($0, isInMinIOsPlace: isMinIO)
                }
            }
            return merged(pages, on: eventLoop)
        }
        return UpgradeWorker(
            eventLoop: eventLoop, workers: surroundings.workers, interval: times.interval,
            timestamps: surroundings.timestamps, source: source)
    }

    /// A table can come more than once, which does no harm.
    private static func merged(
        _ pages: [EventLoopFuture<(tables: [TableHead], next: PathHash?)>], on eventLoop: any EventLoop
    ) -> EventLoopFuture<(tables: [TableHead], next: PathHash?)> {
        EventLoopFuture.whenAllSucceed(pages, on: eventLoop).map { pages in
            (tables: pages.flatMap { $0.tables }, next: pages.compactMap { $0.next }.min())
        }
    }

    static func sharder(
        of containers: ContainerServer, _ rings: CurrentRings, _ times: ReplicationTimes, _ surroundings: Surroundings
    ) -> ShardWorker {
        let eventLoop = surroundings.group.next()
        let limits = times.shards
        let candidates = ShardCandidates(
            containers, withMoreRowsThan: limits.firstRows, orRate: limits.busyRate, over: limits.interval)
        let source = TableSource(containers, rings, surroundings) {
            candidates.page(on: $0, from: $1, limit: 64, eventLoop: eventLoop)
        }
        return ShardWorker(
            eventLoop: eventLoop, workers: surroundings.workers, limits: times.shards,
            timestamps: surroundings.timestamps, source: source, gate: surroundings.mayShard)
    }
}

extension StorageServices.Surroundings {
    fileprivate var timestamps: TimestampSource { TimestampSource(tieBreak: tieBreak, clock: clock) }
}

extension TableSource {
    /// For a worker that lets containers rest.
    fileprivate init(
        following containers: ContainerServer, _ rings: CurrentRings, _ surroundings: StorageServices.Surroundings,
        page:
            @escaping @Sendable (UInt16, PathHash, _ limit: Int) -> EventLoopFuture<
                (tables: [TableHead], next: PathHash?)
            >
    ) {
        self.init(containers, rings, surroundings) { page($0, $1, 64) }
        let changes = ContainerChangeFeed(containers)
        feed = Feed(changes: { changes.next(on: $0) }, first: { page($0, $1, 1) })
    }

    fileprivate init(
        _ containers: ContainerServer, _ rings: CurrentRings, _ surroundings: StorageServices.Surroundings,
        page: @escaping Page
    ) {
        self.init(
            devices: { Array(containers.devices.keys) }, page: page,
            cluster: { [nodes = surroundings.nodes] in rings.now.cluster(nodes) }, limits: surroundings.limits,
            listeners: surroundings.listeners)
        foreignSources = surroundings.foreignSources
        audit = surroundings.audit
    }
}
