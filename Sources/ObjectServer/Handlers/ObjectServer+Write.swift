import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire
import Synchronization

extension ObjectServer {
    func put(_ put: PutObject, call: ServerCall) {
        guard let log = device(put.address, row: put.row, call: call) else { return }
        shares.noteSmallWrite()
        let key = ObjectKey(policy: put.address.policy, hash: put.address.hash)
        guard ExpiryIndex.note(put.head, key, put.timestamp, log, put.reserveAccess, orFail: call) else { return }
        let (time, condition) = (put.timestamp.rawValue, WriteCondition(put.condition))
        let write = Write.put(key, timestamp: time, metadata: put.head, body: .inline(put.body), condition: condition)
        submit(
            write, to: log, at: put.address, call: call, timestamp: put.timestamp, row: put.row,
            source: .head(put.head, policy: put.address.policy), stamp: put.stamp, reserveAccess: put.reserveAccess)
    }

    func delete(_ delete: DeleteObject, call: ServerCall) {
        guard let log = device(delete.address, row: delete.row, call: call) else { return }
        // The row goes into the tombstone: after a crash between the two nothing else would know the name.
        let metadata = delete.row.map { target in
            PendingUpdate(
                PutRow(
                    TableRow(removed: delete.name, policy: delete.address.policy, timestamp: delete.timestamp),
                    to: target)
            ).encoded()
        }
        let write = Write.delete(
            ObjectKey(policy: delete.address.policy, hash: delete.address.hash), timestamp: delete.timestamp.rawValue,
            metadata: metadata ?? ByteBuffer())
        submit(
            write, to: log, at: delete.address, call: call, timestamp: delete.timestamp, row: delete.row,
            source: .removed(name: delete.name, policy: delete.address.policy), stamp: delete.stamp,
            isPatient: delete.isPatient)
    }

    func update(_ update: UpdateObject, call: ServerCall) {
        guard let log = device(update.address, row: update.row, call: call) else { return }
        let key = ObjectKey(policy: update.address.policy, hash: update.address.hash)
        guard ExpiryIndex.note(update.head, key, update.timestamp, log, .limited, orFail: call) else { return }
        let write = Write.updateMetadata(
            key, timestamp: update.timestamp.rawValue, baseDataTimestamp: update.base.rawValue, metadata: update.head)
        // Nobody waits for the seal of a fragment.
        let isSeal = Fragment.isSpace(update.address.policy)
        // On a full store, the owner may have to lift a legal hold in order to delete.
        submit(
            write, to: log, at: update.address, call: call, timestamp: update.timestamp, row: update.row,
            source: .head(update.head, policy: update.address.policy), stamp: update.stamp, isPatient: isSeal,
            reserveAccess: .limited)
    }

    /// The device of a write. Who names a row counts on the device as a primary: it must be one, or a proxy with an older ring would acknowledge what those
    /// of today don't have. Handoffs get no row.
    func device(_ address: ObjectAddress, row: RowTarget?, call: ServerCall) -> DeviceLog? {
        guard let log = device(address.device, call: call) else { return nil }
        guard row == nil || log.standing(.objects(address.policy), address.hash) != .foreign else {
            call.reply(.failed(StorageFailure(.busy, "the partition is not this device's")))
            return nil
        }
        return log
    }

    /// - Parameter source: is read first, so that a message whose head makes no sense changes nothing.
    private func submit(
        _ write: consuming Write, to log: DeviceLog, at address: ObjectAddress, call: ServerCall, timestamp: Timestamp,
        row: RowTarget?, source: ContainerRow.Source, stamp: ContainerEpoch?, isPatient: Bool = false,
        reserveAccess: ReserveAccess = .none
    ) {
        guard var row = ContainerRow.make(source, for: row, timestamp: timestamp) else {
            return call.reply(.failed(StorageFailure(.malformed, "the head can't be read")))
        }
        if isPatient, case .wanted(var put) = row {
            put.isPatient = true
            row = .wanted(put)
        }
        let completion = ObjectWrite(server: self, log: log, call: call, timestamp: timestamp, row: row)
        completion.isPatient = isPatient
        completion.reserveAccess = reserveAccess
        completion.submit(write, at: address, stamp: stamp)
    }
}

/// A write of an object: its record becomes durable, then its row in the container, or both at once where they are on one device; then the answer
/// goes out.
final class ObjectWrite: WriteCompletion, CallReceiver, @unchecked Sendable {
    // Unchecked: used on the call's event loop only; the commit stream merely carries it there.

    let sink: any CompletionSink
    private let server: ObjectServer
    private let log: DeviceLog
    private let call: ServerCall
    private let timestamp: Timestamp
    private let row: ContainerRow
    private var position: LogPosition?
    private var hasReplied = false
    private var address: ObjectAddress?
    /// Set while the device's fences count the write.
    private var stamp: ContainerEpoch?
    private var reservationWait = ReservationWait()
    /// It had been stored by somebody else, who read it elsewhere: a body that came with it belongs to no object.
    private(set) var wasReplaced = false
    /// Whether no client waits for it.
    var isPatient = false
    /// Of the object and of its row.
    var reserveAccess = ReserveAccess.none
    /// Told of the final reply instead of the call, for an upload that may be committed again.
    var onReply: ((StorageReply) -> Void)?

    init(
        server: ObjectServer, log: DeviceLog, call: ServerCall, timestamp: Timestamp, row: ContainerRow
    ) {
        self.server = server
        self.log = log
        self.call = call
        self.timestamp = timestamp
        self.row = row
        sink = server.sinks.sink(for: call.eventLoop)
    }

    /// Writes to the device of `log`. One that is behind asks the others first: whoever writes is told of what is newer, and writes again above that.
    func submit(_ write: consuming Write, at address: ObjectAddress, stamp: ContainerEpoch?) {
        self.address = address
        if let stamp, let fence = log.fences.beginWrite(to: stamp.container, in: stamp.epoch) {
            return reply(.failed(.closed(fence: fence)))
        }
        self.stamp = stamp
        guard log.isUncertain, case .wanted = row,
            case .behind(let source) = log.standing(of: ObjectKey(policy: address.policy, hash: address.hash))
        else { return submit(write) }
        let write = write
        server.newestElsewhere(address, source: source, stamp: stamp, on: call.eventLoop) { [self] result in
            switch result {
            case .failure(let failure): reply(.failed(failure))
            case .success(let newest):
                if newest > timestamp { reply(.superseded(newest)) } else { submit(write) }
            }
        }
    }

    private func submit(_ write: consuming Write) {
        if case .wanted(let put) = row, put.table.device == address?.device,
            let both = server.rowsBeside?.write(write, put, log)
        {
            return log.submit(both, isPatient: isPatient, reserveAccess: reserveAccess, completion: self)
        }
        log.submit(write, isPatient: isPatient, reserveAccess: reserveAccess, completion: self)
    }

    func completed(_ outcome: WriteOutcome) {
        switch outcome {
        case .stored(let position):
            self.position = position
            updateRow()
        case .listed(let position):
            self.position = position
            if case .wanted(let put) = row {
                // A listing that has moved during the commit costs the row its vote, but not the object.
                if log.standing(.containers, put.table.hash) == .foreign { return keepForLater() }
                server.rowsBeside?.stored(put.table)
            }
            confirm()
            reply(.stored(rowStored: true))
        // Its row may still be missing.
        case .replaced:
            wasReplaced = true
            updateRow()
        case .superseded(let newest): reply(.superseded(Timestamp(rawValue: newest)))
        case .missing: reply(.absent)
        case .baseMismatch(let newest): reply(.baseMismatch(Timestamp(rawValue: newest)))
        case .conditionFailed(let newest), .outdated(let newest):
            reply(.conditionFailed(Timestamp(rawValue: newest)))
        case .excluded(let excluded): submitLater(excluded.write)
        case .refused: reply(.failed(.locked))
        case .fenced: reply(.failed(StorageFailure(.malformed, "refused")))
        case .failed(let error): reply(.failed(StorageFailure(error)))
        }
    }

    func received(_ reply: StorageReply, tag: Int) {
        switch reply {
        case .stored, .superseded:
            // Superseded: a newer write of this object is in the listing already.
            confirm()
            self.reply(.stored(rowStored: true))
        default: keepForLater()
        }
    }

    private func submitLater(_ write: Write) {
        // The reservation's holder may be waiting for the snapshot, and that for this write.
        if let refusal = log.fences.refusal(of: stamp) { return reply(refusal) }
        guard !reservationWait.tryLater(on: call.eventLoop, { [self] in submit(write) }) else { return }
        reply(.failed(StorageFailure(.busy, "the object is reserved for a conditional write")))
    }

    private func updateRow() {
        guard case .wanted(var putRow) = row else {
            confirm()
            return reply(.stored(rowStored: true))
        }
        putRow.reserveAccess = reserveAccess
        guard let node = server.nodes.node(ofDevice: putRow.table.device) else { return keepForLater() }
        node.call(
            .putRow(putRow), deadline: call.eventLoop.now + ObjectServer.rowTimeout, on: call.eventLoop, receiver: self,
            tag: 0)
    }

    /// The container replica is away: the update goes into the log, and the updater sends it when the replica is back.
    private func keepForLater() {
        guard case .wanted(let putRow) = row else { return }
        server.keep(PendingUpdate(putRow), of: position, in: log, on: call.eventLoop) { [self] outcome in
            switch outcome {
            case .stored: reply(.stored(rowStored: false))
            case .failed(let error): reply(.failed(StorageFailure(error)))
            default: reply(.failed(StorageFailure(.io, "the update could not be kept")))
            }
        }
    }

    /// Whether the partition has gone to another device during the commit. That one may have caught up without the write.
    private var hasLeft: Bool {
        guard case .wanted = row, let address else { return false }
        return log.standing(.objects(address.policy), address.hash) == .foreign
    }

    private func confirm() {
        if let position { log.confirm(position) }
    }

    private func reply(_ reply: StorageReply) {
        guard !hasReplied else { return }
        hasReplied = true
        if let stamp { log.fences.endWrite(to: stamp.container, in: stamp.epoch) }
        if case .failed(let failure) = reply, failure.reason == .closed, let address {
            // Otherwise its reservation would keep its repetition waiting.
            let reservation = ReserveObject(address: address, timestamp: timestamp, isHeld: false)
            GivenUpWrite.run(server, log, reservation, on: call.eventLoop)
        }
        var reply = reply
        if case .stored = reply, hasLeft { reply = .failed(StorageFailure(.busy, "the partition is not this device's")) }
        if let onReply { onReply(reply) } else { call.reply(reply) }
    }
}

/// The line of a listing that belongs to an object's record.
enum ContainerRow {
    /// The listing is left alone.
    case unwanted
    case wanted(PutRow)

    /// What the line is made from.
    enum Source {
        case head(ByteBuffer, policy: UInt8)
        case removed(name: [UInt8], policy: UInt8)
    }

    /// `nil` when the head can't be read.
    static func make(_ source: Source, for target: RowTarget?, timestamp: Timestamp) -> ContainerRow? {
        guard let row = row(source, timestamp: timestamp) else { return nil }
        guard let target else { return .unwanted }
        return .wanted(PutRow(row, to: target))
    }

    static func row(_ source: Source, timestamp: Timestamp) -> TableRow? {
        switch source {
        case .removed(let name, let policy):
            return TableRow(removed: name, policy: policy, timestamp: timestamp)
        case .head(let encoded, let policy):
            return TableRow(head: encoded, policy: policy, timestamp: timestamp)
        }
    }
}
