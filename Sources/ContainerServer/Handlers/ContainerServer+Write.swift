import Daemon
package import DeviceLog
import NIOCore
import Ring
package import StorageWire

extension ContainerServer {
    func putRow(_ put: PutRow, call: ServerCall) {
        guard let log = device(put.table, call: call) else { return }
        submit(
            .row(put.table.key, Row(put.row)), to: put.table, isPatient: put.isPatient, reserveAccess: put.reserveAccess,
            call: call, completion: RowWrite(server: self, put, mayBeFenced: mayMissFence(put.table, log), call: call))
    }

    /// Whether the other replicas may have a fence that this one has lost or not yet received.
    private func mayMissFence(_ table: TableAddress, _ log: DeviceLog) -> Bool {
        table.kind == .container && log.isUncertain && (log.standing(.containers, table.hash) != .full || log.mayLackRows)
            && forwarder.value != nil
    }

    /// The write of an object together with its row, for a container replica on the same device; `nil` when that would not take the row at once.
    package func write(_ object: Write, beside put: PutRow, on log: DeviceLog) -> Write? {
        guard log.standing(put.table.kind.space, put.table.hash) == .full, !mayMissFence(put.table, log) else { return nil }
        return .listed(ListedWrite(object, in: put.table.key, Row(put.row)))
    }

    /// A change is durable, and has to be reported to the account.
    ///
    /// - Parameter rows: that clients have written. They count towards the table's write rate.
    package func noteChange(of table: TableAddress, rows: Int64 = 1) {
        if table.kind == .container { changes.insert(table, rows: rows) }
    }

    /// Writes to a table that is its device's own: a proxy or an object server with an older ring would count what those of today don't have.
    private func submit(
        _ write: consuming Write, to table: TableAddress, isPatient: Bool = false,
        reserveAccess: ReserveAccess = .none, call: ServerCall, completion: any WriteCompletion
    ) {
        guard let log = device(table, call: call) else { return }
        switch log.standing(table.kind.space, table.hash) {
        case .full, .behind(source: nil):
            log.submit(write, isPatient: isPatient, reserveAccess: reserveAccess, completion: completion)
        case .behind(let source?):
            submit(write, to: log, at: table, after: source, isPatient: isPatient, call: call, completion: completion)
        case .foreign: call.reply(.failed(Self.notOwn))
        }
    }

    fileprivate static let notOwn = StorageFailure(.busy, "the partition is not this device's")

    /// Whether the table has gone to another device during a commit. That one may have caught up without the write.
    fileprivate func hasLeft(_ table: TableAddress) -> Bool {
        devices[table.device]?.standing(table.kind.space, table.hash) == .foreign
    }

    func updateTable(_ update: UpdateTable, call: ServerCall) {
        let change = TableChange(server: self, table: update.table, call: call)
        let write = Write.tableInfo(update.table.key) { info, stats in
            change.decide { () throws(WireError) in try TableTransition.update(info, rows: stats.total.rows, by: update)
            }
        }
        // On a full store, the owner may have to change a policy or a lifecycle rule in order to delete.
        let removes = update.metadata.allSatisfy(\.value.isEmpty)
        let access: ReserveAccess = update.creates ? .none : removes ? .essential : .limited
        submit(write, to: update.table, reserveAccess: access, call: call, completion: change)
    }

    func restoreTable(_ restore: RestoreTable, call: ServerCall) {
        let change = TableChange(server: self, table: restore.table, call: call)
        let write = Write.tableInfo(restore.table.key) { info, stats in
            change.decide { () throws(WireError) in
                try TableTransition.restore(info, rows: stats.total.rows, by: restore)
            }
        }
        submit(write, to: restore.table, reserveAccess: .essential, call: call, completion: change)
    }

    func deleteTable(_ delete: DeleteTable, call: ServerCall) {
        let change = TableChange(server: self, table: delete.table, call: call)
        let write = Write.tableInfo(delete.table.key) { info, stats in
            change.decide { () throws(WireError) in
                try TableTransition.delete(
                    info, rows: stats.total.rows, lastChange: Timestamp(rawValue: stats.lastChange),
                    at: delete.timestamp)
            }
        }
        submit(write, to: delete.table, reserveAccess: .essential, call: call, completion: change)
    }
}

extension ContainerServer {
    func deleteAccount(_ delete: DeleteAccount, call: ServerCall) {
        guard delete.table.kind == .account else {
            return call.reply(.failed(StorageFailure(.malformed, "not an account")))
        }
        let change = TableChange(server: self, table: delete.table, call: call)
        let write = Write.tableInfo(delete.table.key) { info, _ in
            change.decide { () throws(WireError) in try TableTransition.delete(account: info, by: delete) }
        }
        submit(write, to: delete.table, reserveAccess: .essential, call: call, completion: change)
    }
}

/// What becomes of a table's head: pure, so that replicas and tests agree.
enum TableTransition {
    /// The new head, and whether the table was not live before.
    case replaced(TableHead, created: Bool)
    case refused(StorageReply)

    static func update(_ info: ByteBuffer?, rows: Int64, by update: UpdateTable) throws(WireError) -> TableTransition {
        var head: TableHead
        var created = false
        if let info {
            head = try TableHead(decoding: info)
        } else {
            head = TableHead(
                account: update.account, container: update.container, policy: 0, created: .never,
                put: .never)
        }
        let rows = head.shardTotals?.rows ?? rows
        // A shard takes its container's sync point also when it has only deleted rows.
        if !head.isLive(rows: rows), update.creates || head.sharding?.isShard != true {
            guard update.creates else { return .refused(.absent) }
            guard !head.isRefused(rows: rows, at: update.timestamp) else { return .refused(.tombstone(head.deleted)) }
            guard head.deleted < update.timestamp else { return .refused(.superseded(head.deleted)) }
            created = true
            head.created = update.timestamp
            head.policy = update.policy == UpdateTable.anyPolicy ? 0 : update.policy
            // Other replicas may still have what was void before.
            head.metadata.removeAll { !$0.name.isEmpty }
        } else if !head.container.isEmpty, head.put <= head.deleted, update.timestamp <= head.deleted {
            // It lives on because of its objects, and what it had before its deletion is void.
            return .refused(.superseded(head.deleted))
        } else if update.creates, update.policy != UpdateTable.anyPolicy, head.created == .never {
            // Rows were here before it.
            head.policy = update.policy
        } else if update.creates, update.policy != head.policy, update.policy != UpdateTable.anyPolicy {
            return .refused(.policyConflict(head.policy))
        }
        // The replicator may have brought this very creation before its request arrived.
        if update.creates, head.created == update.timestamp { created = true }
        if update.creates { head.put = max(head.put, update.timestamp) }
        // From a node whose clock is behind, it would count as metadata of the deleted container.
        if let start = head.start, update.timestamp < start, update.metadata.contains(where: { !$0.name.isEmpty }) {
            return .refused(.superseded(start))
        }
        guard head.hasRoom(forCustom: update.metadata) else {
            return .refused(.failed(StorageFailure(.refused, "the metadata has no room")))
        }
        for item in update.metadata {
            if let old = head.metadata.first(where: { $0.name == item.name }), old.timestamp > update.timestamp {
                return .refused(.superseded(old.timestamp))
            }
            if head.isBelowFloor(item, at: update.timestamp) { return .refused(.superseded(head.floor)) }
            try head.merge(item, at: update.timestamp)
        }
        head.forgetVoidMetadata()
        return .replaced(head, created: created)
    }

    /// Metadata keeps the time that it had: what was written while the deletion was tried is newer.
    static func restore(
        _ info: ByteBuffer?, rows: Int64, by restore: RestoreTable
    ) throws(WireError) -> TableTransition {
        var head = restore.head
        if let info {
            let present = try TableHead(decoding: info)
            // Somebody has made it anew since then.
            guard present.created <= head.created else { return .replaced(present, created: false) }
            // And somebody else has deleted it.
            guard present.deleted <= restore.undone else { return .refused(.absent) }
            head.merge(present)
        }
        // Older than another deletion, which some replica may not have heard of yet.
        head.put = max(head.put, restore.undone.next)
        return .replaced(head, created: false)
    }

    static func delete(
        _ info: ByteBuffer?, rows: Int64, lastChange: Timestamp = .never, at timestamp: Timestamp
    ) throws(WireError) -> TableTransition {
        guard let info else { return .refused(.absent) }
        var head = try TableHead(decoding: info)
        // Newer than everything that happened to the container, so that its account can tell.
        let newest = max(head.put, lastChange, head.shardTotals?.lastChange ?? .never)
        guard head.isLive(rows: head.shardTotals?.rows ?? rows) else {
            guard head.deleted > .never else { return .refused(.absent) }
            // This replica may have its deletion alone, and others would take one that ends nothing at a third.
            let ended = min(newest, head.deleted)
            guard ended < timestamp || timestamp == head.deleted else { return .refused(.superseded(ended)) }
            // The same delete once more, since its answer was lost, or above something newer that another replica has: who hears both has to find
            // that it is gone.
            head.deleted = max(head.deleted, timestamp)
            return .replaced(head, created: false)
        }
        // The proxy has listed the shards.
        guard rows == 0 || head.isSharded else { return .refused(.notEmpty) }
        guard newest < timestamp else { return .refused(.superseded(newest)) }
        // Its metadata goes when it is made anew: others may still refuse to delete it, and then it is as it was.
        head.deleted = timestamp
        return .replaced(head, created: false)
    }
}

extension TableTransition {
    /// The deletion of an account, whose rows don't matter. The same delete once more changes nothing.
    static func delete(account info: ByteBuffer?, by delete: DeleteAccount) throws(WireError) -> TableTransition {
        var head: TableHead
        if let info {
            head = try TableHead(decoding: info)
        } else {
            head = TableHead(account: delete.account, container: [], policy: 0, created: .never, put: .never)
        }
        guard head.put < delete.timestamp else { return .refused(.superseded(head.put)) }
        head.deleted = max(head.deleted, delete.timestamp)
        head.metadata = []
        return .replaced(head, created: false)
    }
}

extension Row {
    init(_ row: TableRow) {
        self.init(
            name: row.name, timestamp: row.timestamp.rawValue, deleted: row.deleted, bucket: row.policy,
            bytes: row.bytes,
            count: row.count, value: row.value)
    }
}

/// A row on its way to be durable.
private final class RowWrite: WriteCompletion, @unchecked Sendable {
    let sink: any CompletionSink
    private let server: ContainerServer
    private let put: PutRow
    private let mayBeFenced: Bool
    private let call: ServerCall

    init(server: ContainerServer, _ put: PutRow, mayBeFenced: Bool, call: ServerCall) {
        self.server = server
        self.put = put
        self.mayBeFenced = mayBeFenced
        self.call = call
        sink = server.sinks.sink(for: call.eventLoop)
    }

    func completed(_ outcome: WriteOutcome) {
        switch outcome {
        case .stored where server.hasLeft(put.table): call.reply(.failed(ContainerServer.notOwn))
        case .fenced: server.forward(put, call: call)
        case .stored where mayBeFenced, .superseded where mayBeFenced: server.forward(put, call: call)
        case .stored:
            server.noteChange(of: put.table)
            call.reply(.stored(rowStored: true))
        case .superseded(let newest): call.reply(.superseded(Timestamp(rawValue: newest)))
        case .failed(let error): call.reply(.failed(ContainerServer.failure(error)))
        case .replaced, .missing, .baseMismatch, .conditionFailed, .refused, .listed, .excluded, .outdated:
            call.reply(.failed(StorageFailure(.malformed, "\(outcome)")))
        }
    }
}

/// A change of a table's head. The decision falls on the commit stream and is read on the event loop after it: never at the same time.
private final class TableChange: WriteCompletion, @unchecked Sendable {
    let sink: any CompletionSink
    private let server: ContainerServer
    private let table: TableAddress
    private let call: ServerCall
    private var created = false
    private var refusal: StorageReply?

    init(server: ContainerServer, table: TableAddress, call: ServerCall) {
        self.server = server
        self.table = table
        self.call = call
        sink = server.sinks.sink(for: call.eventLoop)
    }

    func decide(_ transition: () throws(WireError) -> TableTransition) -> TableDecision {
        do {
            switch try transition() {
            case .replaced(let head, _) where head.metadata.count > TableHead.maximumItems:
                refusal = .failed(StorageFailure(.refused, "too many metadata items"))
            case .replaced(let head, let created):
                self.created = created
                return .replace(head.encoded())
            case .refused(let reply): refusal = reply
            }
        } catch {
            refusal = .failed(StorageFailure(.corrupt, "the head of the table can't be read: \(error)"))
        }
        return .refuse(code: 0)
    }

    func completed(_ outcome: WriteOutcome) {
        switch outcome {
        case .stored where server.hasLeft(table): call.reply(.failed(ContainerServer.notOwn))
        case .stored:
            server.noteChange(of: table, rows: 0)
            call.reply(.tableStored(created: created))
        case .refused: call.reply(refusal ?? .failed(StorageFailure(.io, "refused without a reason")))
        case .failed(let error): call.reply(.failed(ContainerServer.failure(error)))
        case .superseded(let newest): call.reply(.superseded(Timestamp(rawValue: newest)))
        case .replaced, .missing, .baseMismatch, .conditionFailed, .listed, .excluded, .outdated, .fenced:
            call.reply(.failed(StorageFailure(.malformed, "\(outcome)")))
        }
    }
}
