import Daemon
import DeviceLog
package import Logging
package import NIOCore
import Ring
package import StorageWire

/// Tells accounts how many objects and bytes their containers hold, a moment after they changed. What a process had not told when it ended the next one tells.
///
/// Bound to its event loop.
package final class AccountReporter: @unchecked Sendable {
    // Unchecked: everything happens on `eventLoop`.
    private let server: ContainerServer
    private let nodes: any NodeDirectory
    private let eventLoop: any EventLoop
    private let logger: Logger
    /// The account replica that the container replica on this device reports to.
    private let accountTarget: @Sendable (TableHead, TableAddress) -> TableAddress?
    private let replicas: @Sendable (TableAddress) -> [UInt16]
    private var task: RepeatedTask?
    private var underWay = 0
    private var recalled: [UInt16: DeviceLog] = [:]

    private static let interval = TimeAmount.milliseconds(500)
    private static let timeout = TimeAmount.seconds(5)
    /// Reports that may be unanswered at once.
    private static let maximumUnderWay = 1_024

    /// - Parameter replicas: the devices that hold a container.
    package init(
        server: ContainerServer, nodes: any NodeDirectory, eventLoop: any EventLoop, logger: Logger,
        replicas: @escaping @Sendable (TableAddress) -> [UInt16] = { [$0.device] },
        accountTarget: @escaping @Sendable (TableHead, TableAddress) -> TableAddress?
    ) {
        self.server = server
        self.nodes = nodes
        self.eventLoop = eventLoop
        self.logger = logger
        self.replicas = replicas
        self.accountTarget = accountTarget
    }

    package func start() {
        eventLoop.execute { [self] in
            recall()
            task = eventLoop.scheduleRepeatedTask(initialDelay: Self.interval, delay: Self.interval) { [self] _ in
                report()
            }
        }
    }

    package func stop() {
        eventLoop.execute { [self] in
            task?.cancel()
            task = nil
        }
    }

    /// Has the containers reported that changed shortly before the last change of all.
    private func recall() {
        let devices = server.devices
        defer { recalled = devices }
        for (device, log) in devices.sorted(by: { $0.key < $1.key }) where recalled[device] !== log {
            log.workers.submit(inBackground: true) { [server] in
                guard let latest = try? log.latestContainers() else { return }
                for hash in latest {
                    server.changes.insert(TableAddress(device: device, kind: .container, hash: hash))
                }
            }
        }
    }

    private func report() {
        recall()
        for table in server.changes.take(limit: Self.maximumUnderWay - underWay) { report(table) }
    }

    private func report(_ table: TableAddress) {
        guard let log = server.devices[table.device] else { return }
        guard !log.isAvoided else { return server.changes.insert(table) }
        do throws(DeviceLogError) { report(table, try ContainerServer.state(of: table, in: log), in: log) } catch {
            guard error == .wouldBlock else { return }
            underWay += 1
            log.workers.run(on: eventLoop, inBackground: false) { try? ContainerServer.state(of: table, in: log) }.whenComplete { [self] result in
                underWay -= 1
                switch result {
                case .success(let state): if let state { report(table, state, in: log) }
                case .failure: server.changes.insert(table)
                }
            }
        }
    }

    private func report(_ table: TableAddress, _ state: TableReply, in log: DeviceLog) {
        guard
            // One that the device has given away and emptied would report that nothing is in it.
            log.standing(table.kind.space, table.hash) != .foreign,
            let info = state.head, let head = try? TableHead(decoding: info), let target = accountTarget(head, table),
            head.sharding?.table ?? ShardLayout.root == ShardLayout.root, !head.isSharded || head.shardTotals != nil,
            let node = nodes.node(ofDevice: target.device)
        else { return }
        let sums = head.shardTotals?.sums ?? state.sums
        let row = TableRow(
            container: head, bytes: sums.reduce(0) { $0 + $1.bytes }, count: sums.reduce(0) { $0 + $1.count },
            lastChange: max(state.lastChange, head.shardTotals?.lastChange ?? .never))
        guard row.deleted, row.timestamp > head.deleted else { return send(row, of: table, to: target, on: node) }
        // This replica may have missed a new creation, and have that container's changes. Its report would hide them.
        underWay += 1
        heads(of: table).whenSuccess { [self] heads in
            underWay -= 1
            guard let heads else { return server.changes.insert(table) }
            if heads.allSatisfy({ $0.put <= max(head.deleted, head.isUnlisted ? head.put : .never) }) {
                send(row, of: table, to: target, on: node)
            }
        }
    }

    /// What the replicas have; `nil` unless a majority responds.
    private func heads(of table: TableAddress) -> EventLoopFuture<[TableHead]?> {
        let devices = replicas(table)
        let replies = devices.filter { $0 != table.device }.compactMap { device in
            let address = TableAddress(device: device, kind: table.kind, hash: table.hash)
            return nodes.node(ofDevice: device)?.ask(.replication(.head(address)), within: Self.timeout, on: eventLoop)
        }
        return EventLoopFuture.whenAllSucceed(replies, on: eventLoop).map { replies in
            let states: [TableReply] = replies.compactMap { if case .table(let state) = $0 { state } else { nil } }
            guard states.count + 1 >= Quorum(replicas: devices.count).majority else { return nil }
            return states.compactMap { $0.head.flatMap { try? TableHead(decoding: $0) } }
        }
    }

    private func send(_ row: TableRow, of table: TableAddress, to target: TableAddress, on node: any StorageNode) {
        underWay += 1
        let receiver = Report { [self] reply in
            underWay -= 1
            if case .failed = reply { server.changes.insert(table) }
        }
        node.call(
            .putRow(PutRow(table: target, row: row)), deadline: eventLoop.now + Self.timeout, on: eventLoop,
            receiver: receiver, tag: 0)
    }
}

/// Hears of one report.
private final class Report: CallReceiver {
    private let onReply: (StorageReply) -> Void

    init(onReply: @escaping (StorageReply) -> Void) { self.onReply = onReply }

    func received(_ reply: StorageReply, tag: Int) { onReply(reply) }
}

extension DeviceLog {
    /// Longer than a report waits, and than clocks are apart: in seconds.
    private static let reach: Int64 = 600

    /// Containers that changed at most so long before the one that changed last. Blocks.
    fileprivate func latestContainers() throws(DeviceLogError) -> [PathHash] {
        var last: Int64 = 0
        try containers { last = max(last, $1) }
        var latest: [PathHash] = []
        try containers { if $1 >= last - Self.reach { latest.append($0) } }
        return latest
    }

    private func containers(_ visit: (PathHash, _ seconds: Int64) -> Void) throws(DeviceLogError) {
        try tables(.container, from: HashRange.all.first, through: HashRange.all.last) { hash, info, stats in
            let head = info.flatMap { try? TableHead(decoding: $0) }
            let change = max(Timestamp(rawValue: stats.lastChange), head?.put ?? .never, head?.deleted ?? .never)
            visit(hash, change.seconds)
            return true
        }
    }
}
