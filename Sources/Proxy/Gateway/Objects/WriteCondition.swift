import HTTPServer
package import StorageWire

/// What the request's headers demand of the object that a write replaces.
package struct WriteCondition {
    private let permit: ObjectPermit
    private let allows: (_ etag: [UInt8]?) -> Bool

    /// There must be no object.
    package static func absence(_ permit: ObjectPermit) -> WriteCondition {
        WriteCondition(permit: permit) { $0 == nil }
    }

    /// The same if the headers have `If-None-Match: *`.
    package static func absence(_ permit: ObjectPermit, ifAskedBy headers: some HeaderFields) -> WriteCondition? {
        Preconditions(headers).asksForAbsence ? absence(permit) : nil
    }

    /// `If-Match` and `If-None-Match`; `nil` if the request has neither.
    package static func ofHeaders(_ permit: ObjectPermit) -> WriteCondition? {
        let preconditions = Preconditions(permit.request.head)
        return preconditions.hasTags ? WriteCondition(permit: permit, allows: preconditions.allowsWrite) : nil
    }

    /// The `Precondition` of the write.
    package func refusal(of reply: ObjectReply?) -> OperationError? {
        let etag = reply.flatMap(permit.visibleHead)?.visibleETag
        guard !allows(etag) else { return nil }
        return OperationError(etag == nil && permit.request.call.api == .s3 ? .notFound : .preconditionFailed)
    }

    /// Refuses a write before its body is sent. The write itself checks again.
    package func probe() async throws {
        let found = try await permit.loop.records.lookUp(permit.target, whileConnected: permit.request)
        try refusal(of: found.reply).check()
    }
}

extension ObjectPermit {
    /// `nil` if the object has expired, and the requester may not see that.
    fileprivate func visibleHead(of reply: ObjectReply) -> ObjectHead? {
        request.opensExpired ? try? ObjectHead(decoding: reply.head) : ObjectHead(live: reply, loop)
    }
}
