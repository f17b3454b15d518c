import StorageWire

/// Writes that store a record in another form, and change nothing that clients see.
extension Records {
    /// Writes a record again right after its last change. It keeps its label, and nothing is kept for snapshots.
    ///
    /// - Parameters:
    ///   - record: as it is stored, with its label.
    ///   - upload: of the same bytes, to an unstamped target.
    /// - Returns: `nil` if the record has changed, or is about to.
    func replaceInPlace(_ record: ObjectRecord, with upload: ObjectUpload, _ head: ObjectHead)
        async throws(OperationError) -> Timestamp?
    {
        try await checkAdmission(of: upload.target)
        let (changed, predecessor) = (record.reply.timestamp, record.predecessorOfRewrite(loop))
        let reservation: Reservation
        do {
            reservation = try await loop.replicas.reserve(
                upload.target, after: predecessor, condition: { $0?.timestamp == changed })
        } catch {
            guard error.failure?.reason == .busy else { throw error }
            return nil
        }
        defer { reservation.release() }
        guard reservation.held.meetsCondition else { return nil }
        let type = record.type(rewrittenAfter: predecessor)
        let dated = type == record.type ? head : head.with(type: type).with(label: head.label)
        do { return try await upload.commit(dated, under: reservation) } catch {
            // If only a minority has the write, this read makes it count before a client changes what it replaces.
            _ = try? await loop.replicas.read(upload.target, .head, newest: true).end()
            throw error
        }
    }
}

extension ObjectRecord {
    /// The time that its new form follows. It differs between attempts, because their links do.
    func predecessorOfRewrite(_ loop: ProxyLoop) -> Timestamp { reply.timestamp.overruled(by: loop.timestamps.next()) }

    /// The type with which clients see the same times and the same id, after it has been written again.
    func type(rewrittenAfter predecessor: Timestamp) -> StoredType {
        // The types of parts take no parameters, and a kept record has its times in its label.
        guard !target.object.starts(with: [0, 0]) else { return type }
        let dated = type.with(written: written)
        return predecessor.ticks == reply.timestamp.ticks ? dated : dated.unmodified(since: reply.timestamp)
    }
}
