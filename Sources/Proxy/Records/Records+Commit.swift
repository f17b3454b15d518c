package import NIOCore
package import StorageWire

/// Why a write must not replace what is stored, or `nil` if it may. The reply is `nil` if nothing is stored, and may be
/// that of an expired object. Nobody else writes between the last call and the write.
package typealias Precondition = (ObjectReply?) -> OperationError?

/// The timestamp of a write.
package enum CommitTime: Equatable {
    /// Above everything that is there.
    case now
    /// As another store has dated it. What is newer stays, and the write fails with `superseded`.
    case exactly(Timestamp)
    /// For a conditional write that stores the same object in another form. It comes in the same tick, so clients see
    /// no other date, and any write in between fails its condition.
    case rightAfter(Timestamp)
}

/// Writes that bring a body.
extension Records {
    /// The result of reserving a record for a conditional write.
    enum ConditionalReservation {
        case held(ReservedObject)
        /// A majority has this, and it fails the condition.
        case refused(ObjectReply?)
    }

    /// Makes a finished upload a record. An error with the cause `condition` means that nothing was written.
    ///
    /// - Parameter client: if it is gone before the write is sent, nothing is written.
    @discardableResult
    package func commit(
        _ upload: ObjectUpload, _ head: ObjectHead, if condition: Precondition? = nil, at time: CommitTime = .now,
        for client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> Timestamp {
        if upload.hasUncommittedFragments { try await upload.commitFragments() }
        if let admission = upload.target.expiredAdmission(on: loop) {
            try await admission.checkBeforeWrite(to: upload.target.object, on: loop)
        }
        var reserved: ReservedObject?
        defer { reserved?.release() }
        if let condition { reserved = try await reserve(upload.target, if: condition, at: time) }
        try client?.checkConnected()
        let given: Timestamp? = if case .exactly(let timestamp) = time { timestamp } else { nil }
        let stored =
            if let reserved {
                try await reserved.replace(with: upload, head, at: given)
            } else {
                try await commitUnreserved(upload, head, at: given)
            }
        if let stored { return stored }
        throw given == nil ? Self.overtaken : OperationError(.superseded).caused(by: .condition)
    }

    /// Returns `nil` if something is newer than `timestamp`.
    @inline(__always)
    func commitUnreserved(_ upload: ObjectUpload, _ head: ObjectHead, at timestamp: Timestamp?)
        async throws(OperationError) -> Timestamp?
    {
        var write = RecordWrite(loop, .body, of: upload.target, at: timestamp)
        while true {
            do {
                guard try await write.prepare() else { return nil }
                return try await upload.commit(write.labeled(head), at: write.time)
            } catch {
                try await write.recover(from: error)
                upload.restamp(write.target.containerHistory)
            }
        }
    }

    static let overtaken = OperationError(StorageFailure(.busy, "another write came first"))

    /// Stores bytes that are at hand.
    @discardableResult
    package func put(
        _ bytes: ByteBuffer, at target: ObjectTarget, _ metadata: ObjectMetadata, if condition: Precondition? = nil,
        at time: CommitTime = .now
    ) async throws(OperationError) -> Timestamp {
        let upload = ObjectUpload(loop, to: target, length: Int64(bytes.readableBytes))
        upload.write(bytes)
        let body = try await upload.finish()
        let head = ObjectHead(target, etag: body.etag, size: body.size, metadata: metadata)
        return try await commit(upload, head, if: condition, at: time)
    }

    /// Stores a record that says everything in its name and its metadata.
    @discardableResult
    package func putEmpty(at target: ObjectTarget, _ metadata: ObjectMetadata) async throws(OperationError) -> Timestamp
    {
        try await put(ByteBuffer(), at: target, metadata)
    }

    /// Fails if the bucket that has admitted a write is gone, or protects its objects more than it did.
    func checkAdmission(of target: ObjectTarget) async throws(OperationError) {
        try await target.expiredAdmission(on: loop)?.checkBeforeWrite(to: target.object, on: loop)
    }

    private func reserve(_ target: ObjectTarget, if condition: @escaping Precondition, at time: CommitTime)
        async throws(OperationError) -> ReservedObject
    {
        let predecessor: Timestamp? = if case .rightAfter(let timestamp) = time { timestamp } else { nil }
        switch try await reserve(target, after: predecessor, where: { condition($0) == nil }) {
        case .held(let reserved): return reserved
        case .refused(let reply): throw reply.refusal(by: condition)
        }
    }

    /// Reserves a record if it meets a condition. Under eventual consistency it is only read, because without a
    /// majority nobody can tell which write was first.
    func reserve(
        _ target: ObjectTarget, after predecessor: Timestamp? = nil, where holds: @escaping (ObjectReply?) -> Bool
    )
        async throws(OperationError) -> ConditionalReservation
    {
        var target = target
        for _ in 0..<loop.limits.maximumWriteRounds {
            if !target.isEventual {
                let reserved: ReservedObject
                do {
                    reserved = try await reserve(target, .init(predecessor: predecessor, condition: holds))
                } catch {
                    throw predecessor != nil && error.failure?.reason == .busy ? .conditionFailed : error
                }
                if reserved.reservation?.held.meetsCondition == true { return .held(reserved) }
                reserved.release()
                target = reserved.target
            }
            // What fails the condition may be on a minority only. It counts once a read has brought it to a majority.
            let found = try await lookUp(target)
            guard holds(found.reply) else { return .refused(found.reply) }
            if target.isEventual { return .held(ReservedObject(loop, target, unreserved: found, timestamp: .never)) }
        }
        throw OperationError(StorageFailure(.busy, "the object changes all the time"))
    }
}

extension ObjectReply? {
    /// The error for a record that has failed a condition.
    func refusal(by condition: Precondition) -> OperationError {
        (condition(self) ?? .conditionFailed).caused(by: .condition)
    }
}
