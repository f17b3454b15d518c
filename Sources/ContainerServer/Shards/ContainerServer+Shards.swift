import Daemon
import DeviceLog
package import NIOCore
import Ring
package import StorageWire

/// A replica's part in splits and merges.
extension ContainerServer {
    /// Ends on any event loop, when the rows are durable in their current tables.
    package typealias Forwarder = @Sendable (ForwardedRows) -> EventLoopFuture<Void>

    package func use(forwarder: Forwarder?) { self.forwarder.value = forwarder }

    func forward(_ rows: ForwardedRows, on eventLoop: any EventLoop) -> EventLoopFuture<Void> {
        forwarder.value?(rows).hop(to: eventLoop) ?? eventLoop.makeFailedFuture(StorageFailure(.closing))
    }

    /// Replies once a row that a client waits for is where listings find it.
    func forward(_ put: PutRow, call: ServerCall) {
        let info = try? devices[put.table.device]?.tableInfo(put.table.key).info
        let isFenced = ShardState.stage(of: info, before: put.row.name + [0]) != .open
        let head = isFenced ? info.flatMap { try? TableHead(decoding: $0) } : nil
        let rows = ForwardedRows(
            table: put.table.hash, head: head, rows: [put.row], isPatient: put.isPatient,
            reserveAccess: put.reserveAccess, sender: put.isPatient && head != nil ? put.table.device : nil)
        reply(to: call, forward(rows, on: call.eventLoop).map { .stored(rowStored: true) })
    }

    func handle(_ request: ShardRequest, call: ServerCall) {
        // Clients wait for forwarded rows and for fences, and of two replicas both need the new one's vote.
        let isVote = if case .bound = request { false } else { true }
        guard !isBehind(request.table, needsMajority: isVote, call: call), let log = device(request.table, call: call)
        else { return }
        switch request {
        case .merge(let table, let account, let container, let state, let access):
            var head = TableHead(account: account, container: container, policy: 0, created: .never, put: .never)
            head.sharding = state
            reply(to: call, merge(head, into: table, log, access, on: call.eventLoop).map { .table($0) })
        case .putRows(let table, let rows, let isPatient, let access):
            reply(to: call, put(rows, into: table, log, isPatient: isPatient, access, on: call.eventLoop))
        case .restoreRows(let table, let rows):
            let stored = put(rows, into: table, log, isPatient: true, .limited, passes: .eviction, on: call.eventLoop)
            reply(to: call, stored)
        case .bound(let table, let after, let rows):
            log.reply(to: call, inBackground: true) { .body(ByteBuffer(bytes: try log.bound(table, after, rows))) }
        case .tally(let table): tally(table, in: log, call: call)
        case .writeRate(let table): call.reply(.body(ByteBuffer(integer: writeRates.rate(of: table))))
        }
    }

    private func reply(to call: ServerCall, _ result: EventLoopFuture<StorageReply>) {
        result.recover { .failed($0 as? StorageFailure ?? Self.failure($0 as? DeviceLogError ?? .closed)) }
            .whenSuccess { call.reply($0) }
    }

    private func state(
        of table: TableAddress, _ log: DeviceLog, on eventLoop: any EventLoop
    ) -> EventLoopFuture<TableReply> {
        if let state = try? Self.state(of: table, in: log) { return eventLoop.makeSucceededFuture(state) }
        return log.workers.run(on: eventLoop, inBackground: false) { try Self.state(of: table, in: log) }
    }

    /// Writes nothing if nothing is new, so that a full or read-only device can confirm a fence.
    private func merge(
        _ head: TableHead, into table: TableAddress, _ log: DeviceLog, _ access: ReserveAccess,
        on eventLoop: any EventLoop
    ) -> EventLoopFuture<TableReply> {
        state(of: table, log, on: eventLoop).flatMap { [self] before in
            guard case .replace = TableDecision(merging: head, into: before.head) else {
                return eventLoop.makeSucceededFuture(before)
            }
            let standing = log.standing(table.kind.space, table.hash)
            guard standing == .full || isNewOfTwo(table, standing) else {
                return eventLoop.makeFailedFuture(StorageFailure(.busy, "the partition is not this device's"))
            }
            let write = Write.tableInfo(table.key) { info, _ in TableDecision(merging: head, into: info) }
            return perform([write], on: log, eventLoop, isPatient: false, reserveAccess: access).flatMap { [self] _ in
                noteChange(of: table, rows: 0)
                return state(of: table, log, on: eventLoop)
            }
        }
    }

    private func put(
        _ rows: [TableRow], into table: TableAddress, _ log: DeviceLog, isPatient: Bool, _ access: ReserveAccess,
        passes barrier: RowBarrier? = nil, on eventLoop: any EventLoop
    ) -> EventLoopFuture<StorageReply> {
        // The head is read last: a row that is found in an open table was there before any fence.
        let found = log.workers.run(on: eventLoop, inBackground: isPatient) {
            (try log.missing(rows, in: table), try Self.state(of: table, in: log))
        }
        let end = (rows.lazy.map(\.name).max { $0.lexicographicallyPrecedes($1) } ?? []) + [0]
        return found.flatMap { [self] missing, before in
            guard ShardState.stage(of: before.head, before: end) == .open else {
                return eventLoop.makeSucceededFuture(.table(before))
            }
            let standing = log.standing(table.kind.space, table.hash)
            guard standing == .full || isNewOfTwo(table, standing) else {
                return eventLoop.makeFailedFuture(StorageFailure(.busy, "the partition is not this device's"))
            }
            let writes = missing.map { Write.row(table.key, Row($0), passes: standing == .full ? barrier : nil) }
            return perform(writes, on: log, eventLoop, isPatient: isPatient, reserveAccess: access).flatMap {
                [self] outcomes in
                if outcomes.contains(.fenced) { return state(of: table, log, on: eventLoop).map { .table($0) } }
                if !outcomes.isEmpty { noteChange(of: table, rows: isPatient ? 0 : Int64(outcomes.count)) }
                return eventLoop.makeSucceededFuture(.stored(rowStored: true))
            }
        }
    }
}

extension TableDecision {
    init(merging head: TableHead, into info: ByteBuffer?) {
        guard let info, var merged = try? TableHead(decoding: info) else {
            self = .replace(head.encoded())
            return
        }
        let before = merged.digest
        merged.merge(head)
        // With more items it could not be decoded. Each replica then keeps its own, and readers merge them.
        let isStorable = merged.metadata.count <= TableHead.maximumItems
        self = merged.digest != before && isStorable ? .replace(merged.encoded()) : .refuse(code: 0)
    }
}

extension DeviceLog {
    /// The rows that the table lacks, or has in an older form. Blocks.
    func missing(_ rows: [TableRow], in table: TableAddress) throws(DeviceLogError) -> [TableRow] {
        var missing: [TableRow] = []
        for (row, isPresent) in zip(rows, try find(rows, in: table)) where !isPresent {
            let own = try self.row(table.key, name: row.name)
            if own.map({ TableFetch.isBetter(row, than: $0) }) ?? true { missing.append(row) }
        }
        return missing
    }

    /// Which of some sorted rows a short scan finds as they are. A forwarded page is mostly there already, and looking
    /// up each of its rows costs far more.
    private func find(_ rows: [TableRow], in table: TableAddress) throws(DeviceLogError) -> [Bool] {
        var isPresent = [Bool](repeating: false, count: rows.count)
        guard rows.count > 1, let last = rows.last else { return isPresent }
        var (next, budget) = (0, 8 * rows.count)
        try scan(table.key, from: .at(rows[0].name), until: last.name + [0]) { name, own in
            while next < rows.count, rows[next].name.lexicographicallyPrecedes(name) { next += 1 }
            budget -= 1
            guard next < rows.count, budget > 0 else { return .stop }
            let row = rows[next]
            isPresent[next] =
                row.name.elementsEqual(name) && !row.deleted && row.timestamp.rawValue == own.timestamp
                && (row.bytes, row.count) == (own.bytes, own.count)
                && row.value.readableBytesView.elementsEqual(own.value)
            return .next
        }
        return isPresent
    }

    /// Blocks.
    fileprivate func bound(_ table: TableAddress, _ after: [UInt8], _ rows: Int) throws(DeviceLogError) -> [UInt8] {
        var (count, last, bound) = (0, [UInt8](), [UInt8]())
        try scan(table.key, from: after.isEmpty ? .first : .after(after)) { name, _ in
            count += 1
            if count == rows { last = Array(name) }
            guard count > rows else { return .next }
            bound = KeyRange.bound(between: last, and: Array(name))
            return .stop
        }
        return bound
    }
}
