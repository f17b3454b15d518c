package import NIOCore

/// The body of an object put.
package enum WriteBody: Sendable {
    /// At most `Configuration.maximumInlineBody` bytes.
    case inline(ByteBuffer)
    /// Must be sealed.
    case blob(StagedBlob)
    /// From a `BodyPacker`.
    case packed(PackedBody)
}

/// What must hold for an object put, beside being newer.
package enum WriteCondition: Sendable {
    case none
    /// The object is reserved for this write.
    case reserved
}

/// One change, queued by `DeviceLog.submit` and decided on the commit stream.
package enum Write: Sendable {
    case put(ObjectKey, timestamp: UInt64, metadata: ByteBuffer, body: WriteBody, condition: WriteCondition = .none)
    /// Leaves a tombstone, also when nothing is there. Its metadata tells what else the deletion has to reach.
    case delete(ObjectKey, timestamp: UInt64, metadata: ByteBuffer = ByteBuffer())
    /// Replaces the metadata of the live object whose body came at `baseDataTimestamp`.
    case updateMetadata(ObjectKey, timestamp: UInt64, baseDataTimestamp: UInt64, metadata: ByteBuffer)
    /// Gives what is there a newer time, with this metadata: an object, or a tombstone. Only while it is what was written at `old`. The body stays as old as it
    /// is, or becomes as new as the rest (`withBody`).
    case renew(ObjectKey, old: UInt64, timestamp: UInt64, metadata: ByteBuffer, withBody: Bool = false)
    /// The newest record of another replica: body, and metadata that may be newer. Also in place of a damaged copy of the same time.
    case restore(ObjectKey, timestamp: UInt64, dataTimestamp: UInt64, metadata: ByteBuffer, body: WriteBody)
    /// Keeps everybody else from writing the object until the write of this time has come, or `release`, or `giveUp`. Ends with `missing`, or with `superseded` when
    /// that time is too old, or with `conditionFailed` when another write has it. The time 0 only asks: `superseded` has the time of a write that was
    /// given up and is later than the body here, or else of what is here.
    case reserve(ObjectKey, timestamp: UInt64)
    /// Makes a reservation durable: after a restart, its write counts as given up. Ends with `missing`, or with
    /// `conditionFailed` if the reservation is over.
    case persistReservation(ObjectKey, timestamp: UInt64)
    /// The write of this time will not come, and was sent to nobody.
    case release(ObjectKey, timestamp: UInt64)
    /// The write of this time has not come, and may have reached another device: what follows has to be newer. Ends with `outdated`, or with `missing` when nothing was reserved for it.
    case giveUp(ObjectKey, timestamp: UInt64)
    /// No device has the write that was given up, and none will.
    case forgetGivenUp(ObjectKey, timestamp: UInt64)
    /// Gives up the record of this time, which the devices that it belongs to have. Leaves nothing, no tombstone either.
    case evict(ObjectKey, timestamp: UInt64)
    /// A table whose info begins with the byte 2 and one that is not 0 is fenced, and takes only rows that pass the fence.
    case row(TableKey, Row, passes: RowBarrier? = nil)
    /// Gives up the row of this time, live or deleted, as `evict` does an object.
    case evictRow(TableKey, name: [UInt8], timestamp: UInt64)
    case listed(ListedWrite)
    /// Read, change and write of a table's info; the transform runs on the commit stream, so it must be quick.
    case tableInfo(TableKey, transform: @Sendable (ByteBuffer?, TableStats) -> TableDecision)
    /// Something to do later; `DeviceLog.pendingUpdates` lists it until `pendingDone`.
    case pending(payload: ByteBuffer)
    case pendingDone(id: UInt64)
}

/// A write of an object, and a row that is written in the same batch if that is stored: never is the row there without the object.
package final class ListedWrite: Sendable {
    let write: Write
    let table: TableKey
    let row: Row

    package init(_ write: Write, in table: TableKey, _ row: Row) {
        self.write = write
        self.table = table
        self.row = row
    }
}

extension Write {
    /// Whether it is an empty object, a row or a table's head.
    var isBookkeeping: Bool {
        switch self {
        case .put(_, _, _, .inline(let body), _): body.readableBytes == 0
        case .listed(let listed): listed.write.isBookkeeping
        case .row, .tableInfo: true
        default: false
        }
    }

    /// The staged body that becomes the object's.
    var blob: StagedBlob? {
        switch self {
        case .put(_, _, _, .blob(let blob), _), .restore(_, _, _, _, .blob(let blob)): blob
        case .listed(let both): both.write.blob
        default: nil
        }
    }
}

/// How a write ended. Everything but `.failed` is durable or changed nothing.
package enum WriteOutcome: Sendable, Equatable {
    /// Durable. Also for a repetition (the same timestamp and kind as the newest record).
    case stored(position: LogPosition)
    /// Likewise, and so is the row that came with it, or a newer one.
    case listed(position: LogPosition)
    /// A newer record is there.
    case superseded(newest: UInt64)
    /// Nothing newer is there, but a write of the time `floor` was given up here (`Write.giveUp`), and this would have to be above it.
    case outdated(floor: UInt64)
    /// It was stored before, and is replaced by now. Where that was forgotten: `superseded`.
    case replaced
    /// A metadata update met no live object, a renewal something else than what was to be renewed.
    case missing
    /// A metadata update met an object whose body came at another time.
    case baseMismatch(newest: UInt64)
    case conditionFailed(newest: UInt64)
    /// The object is reserved for another write.
    case excluded(ExcludedWrite)
    /// The row's table is fenced.
    case fenced
    /// By the transform of `Write.tableInfo`, or by the `OverwriteGuard`.
    case refused(code: UInt16)
    case failed(DeviceLogError)
}

/// Receives the outcomes of writes; one object per write or one for many, as the caller likes.
package protocol WriteCompletion: AnyObject, Sendable {
    /// Through which the outcome comes back, such as the event loop of the request.
    var sink: any CompletionSink { get }
    /// For sinks that hand a write back to whoever made it (`EventLoopSink`).
    func completed(_ outcome: WriteOutcome)
}

extension WriteCompletion {
    /// Nobody waits: the sink keeps the outcomes itself.
    package func completed(_ outcome: WriteOutcome) {}
}

/// Takes the finished writes of a batch, all that belong to it in one call.
package protocol CompletionSink: AnyObject, Sendable {
    /// Called on the commit stream: hand over (`eventLoop.execute`) and return.
    func deliver(_ finished: [FinishedWrite])
}

/// A write and how it ended.
package struct FinishedWrite: Sendable {
    package let completion: any WriteCompletion
    package let outcome: WriteOutcome
}

/// What keeps a row out of a table, unless its write passes it.
package enum RowBarrier: Sendable {
    case fence
    /// The trace of a newer row that was evicted. A live row that passes it gets its timestamp.
    case eviction
}
