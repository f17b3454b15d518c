package import Access
import ErasureCoding
package import NIOCore
import Ring
import StorageWire

/// A body that is whole, and not yet visible.
package struct UploadedBody {
    /// The MD5 of its bytes as they came, not yet as text.
    package let etag: [UInt8]
    package let size: Int64
}

/// Takes a body to the replicas, and commits it with a head. Releasing it before the commit discards the body.
///
/// A body of up to `StoreLimits.inlineBody` travels in the commit's message. A larger one streams to all replicas while
/// it arrives, and worker threads hash it. One task at a time may wait on it. Bound to its event loop.
package final class ObjectUpload {
    /// Asked to stop and to resume the source of the bytes.
    package var onPause: ((Bool) -> Void)?
    /// Called once if the upload fails, so that the source stops.
    package var onFailure: (() -> Void)?
    /// Why it takes no more bytes.
    package private(set) var failure: OperationError?
    private(set) var isPaused = false
    private(set) var target: ObjectTarget

    private let loop: ReplicaLoop
    /// -1 if it is not known.
    private let expectedLength: Int64
    private let maxSize: Int64
    private let cipher: BodyCipher?
    private let digest: (any RunningMD5)?

    private var size: Int64 = 0
    private var etag: [UInt8]?
    /// What the commit's message carries: a small body, or the reference to fragments or to shared bodies.
    private var inline: ByteBuffer?
    private var stream: UploadStream?
    private var fragments: FragmentWrite?
    private var links: LinkWrite?
    private var fanOut: FanOut?
    private var write: ReplicatedWrite?
    private var result: ReplicatedWrite.Result?
    private var continuation: UnsafeContinuation<Void, Never>?

    /// - Parameters:
    ///   - length: `nil` if it is not known.
    ///   - cipher: encrypts what goes to the replicas.
    ///   - digest: computes the ETag, if the caller wants more of it than that.
    ///   - maxSize: the room that a quota leaves. A longer body fails at once.
    package init(
        _ loop: ReplicaLoop, to target: ObjectTarget, length: Int64?, cipher: BodyCipher? = nil,
        digest: (any RunningMD5)? = nil, maxSize: Int64 = .max
    ) {
        self.loop = loop
        self.target = target
        self.cipher = cipher
        self.digest = digest
        self.maxSize = maxSize
        expectedLength = length ?? -1
    }

    deinit { release() }

    // MARK: The body

    /// Takes the next bytes, also while it is paused.
    package func write(_ chunk: ByteBuffer) {
        guard failure == nil, chunk.readableBytes > 0 else { return }
        size += Int64(chunk.readableBytes)
        guard size <= maxSize else { return fail(.quota) }
        if stream == nil {
            let staysInRecord = target.bodyPolicy == target.policy && target.fragments == nil
            let limit = Int64(staysInRecord ? loop.limits.inlineBody : loop.limits.largestReplicatedBody)
            guard size > limit || expectedLength > limit else {
                if inline == nil { inline = chunk } else { inline?.writeImmutableBuffer(chunk) }
                return
            }
            openStream(in: target.bodyPolicy)
        }
        stream?.write(chunk)
    }

    /// Takes the next bytes, and returns when the replicas have room for more.
    package func send(_ bytes: ByteBuffer) async throws(OperationError) {
        write(bytes)
        while isPaused, failure == nil { await withUnsafeContinuation { continuation = $0 } }
        try failure.check()
    }

    /// Ends the body, and returns once it is hashed.
    package func finish() async throws(OperationError) -> UploadedBody {
        if failure == nil, etag == nil { hashRest() }
        while true {
            try failure.check()
            if let etag { return UploadedBody(etag: etag, size: size) }
            await withUnsafeContinuation { continuation = $0 }
        }
    }

    private func hashRest() {
        let body = inline ?? ByteBuffer()
        // A body that looks like a reference to fragments would be read as one, so it gets fragments of its own.
        if stream == nil, target.fragments != nil, FragmentedBody.isReference(encrypted(body)) {
            openStream(in: target.policy)
        }
        if let stream { return stream.finish() }
        guard failure == nil else { return }
        if let digest {
            digest.update(body)
            etag = digest.finish()
        } else if body.readableBytes > SmallDigests.longest {
            etag = BodyDigest.md5(body)
        } else {
            loop.smallDigests.add(body, for: self)
        }
    }

    func receive(etag: [UInt8]) {
        self.etag = etag
        wake()
    }

    /// Takes stored bodies in place of any `write`, without copying them. `finish` follows as usual.
    ///
    /// - Returns: `false` if that is not possible. The upload is then as it was before.
    package func share(_ sources: [BodySource], etag: [UInt8]) async -> Bool {
        guard failure == nil, let links = LinkWrite(loop, sources, for: target) else { return false }
        self.links = links
        guard await links.create() else {
            self.links.take()?.end()
            return false
        }
        size = links.body.size
        inline = links.body.encoded()
        self.etag = etag
        return true
    }

    /// Discards the body, and wakes the task that waits for the upload.
    package func cancel() { fail(.disconnected) }

    private func encrypted(_ body: ByteBuffer) -> ByteBuffer { cipher?.applied(to: body, at: 0) ?? body }

    private func openStream(in policy: UInt8) {
        fragments = FragmentWrite(loop, for: target, in: policy)
        let stream =
            fragments.map { UploadStream(loop, to: $0.destination, expectedLength: expectedLength, cipher: cipher) }
            ?? UploadStream(loop, target: target, expectedLength: expectedLength, cipher: cipher)
        self.stream = stream
        stream.reserveAccess = target.reserveAccess
        stream.onPause = { [unowned self] in setPaused($0) }
        stream.onFailure = { [unowned self] in fail(OperationError($0)) }
        stream.onWhole = { [unowned self] in receive(etag: $0) }
        stream.onCommitReply = { [unowned self, unowned stream] reply, index in
            if let fragments { return fragments.receive(reply, from: index) }
            let isHandoff = stream.handedOff.contains(index)
            if isHandoff { write?.receiveHandoff(reply, from: index) } else { write?.receive(reply, from: index) }
        }
        let early = inline.take()
        stream.open(hashedBy: digest ?? BodyDigest())
        if let early { stream.write(early) }
    }

    private func setPaused(_ isPaused: Bool) {
        self.isPaused = isPaused
        onPause?(isPaused)
        if !isPaused { wake() }
    }

    private func fail(_ error: OperationError) {
        guard failure == nil else { return }
        failure = error
        release()
        onFailure.take()?()
        wake()
    }

    private func wake() {
        if let continuation = continuation.take() { loop.executor.runJobs { continuation.resume() } }
    }

    private func release() {
        write.take()?.cancel()
        stream.take()?.end()
        fragments.take()?.end()
        links.take()?.end()
        fanOut.take()?.detach()
        inline = nil
        onPause = nil
    }
}

// MARK: - The commit

extension ObjectUpload {
    /// Whether `commitFragments` has work to do.
    var hasUncommittedFragments: Bool { fragments != nil && inline == nil }

    /// Makes the fragments of an erasure-coded body durable. That can take longer than a reservation lasts.
    func commitFragments() async throws(OperationError) {
        guard hasUncommittedFragments, let fragments, let stream else { return try failure.check() }
        fragments.commit(stream, size: size) { [unowned self, unowned fragments] failure in
            if let failure { return fail(OperationError(failure)) }
            inline = fragments.reference
            wake()
        }
        while inline == nil, failure == nil { await withUnsafeContinuation { continuation = $0 } }
        try failure.check()
    }

    /// For the next commit.
    func restamp(_ history: (any ContainerHistory)?) { target = target.with(containerHistory: history) }

    /// Makes the finished body a record: durable on a majority, and listed on a majority. After the failure `closed`
    /// it can be called again.
    ///
    /// - Parameter timestamp: without it or a reservation, the record is written above everything that is there.
    /// - Returns: `nil` if something newer than that timestamp or that reservation stands against it.
    func commit(_ head: ObjectHead, at timestamp: Timestamp? = nil, under reservation: Reservation? = nil)
        async throws(OperationError) -> Timestamp?
    {
        if hasUncommittedFragments { try await commitFragments() }
        // Readers know the reference to a link only by being shorter than the size in its head.
        if fragments?.isLink == true, head.size != size || size <= inline?.readableBytes ?? 0 {
            fail(OperationError(StorageFailure(.malformed, "the body has another size than was announced")))
        }
        try failure.check()
        reservation?.machine.isWritten = true
        result = nil
        startWrite(head, at: timestamp, under: reservation?.held)
        while result == nil, failure == nil { await withUnsafeContinuation { continuation = $0 } }
        reservation?.release()
        guard let result else { throw failure ?? .disconnected }
        guard let time = try result.timestamp() else { return nil }
        try await target.expiredAdmission(on: loop)?.checkAfterWrite(to: target, at: time, size: size, on: loop)
        return time
    }

    private func startWrite(_ head: ObjectHead, at timestamp: Timestamp?, under held: ObjectReservation.Held?) {
        target.route(by: loop)
        let isStreamed = stream != nil && fragments == nil
        let body = isStreamed ? nil : fragments == nil && links == nil ? encrypted(inline ?? ByteBuffer()) : inline
        let record = Record(head: head, encodedHead: head.encoded(), body: body, held: held)
        var shape = target.writeShape(at: timestamp, under: held)
        shape.omitsLiveReplica = held?.omitsLiveReplica ?? false
        if isStreamed, let stream { shape.handedOff = stream.handedOff }
        let write = ReplicatedWrite(
            loop, shape: shape,
            send: { [unowned self] index, time in
                send(record, to: index, at: time, held == nil ? .none : .reserved, place: index)
            },
            sendToHandoff: { [unowned self] in send(record, insteadOf: $0, toHandoff: $1, at: $2) },
            sendRow: { [unowned self] in sendRow(of: record.head, for: $0, at: $1) },
            completion: { [unowned self] in finishWrite($0) })
        self.write = write
        write.start()
    }

    /// What the replicas are sent. A class, so that the closures of a write share it.
    private final class Record {
        let head: ObjectHead
        let encodedHead: ByteBuffer
        /// `nil` if the replicas have the body from the stream.
        let body: ByteBuffer?
        let held: ObjectReservation.Held?

        init(head: ObjectHead, encodedHead: ByteBuffer, body: ByteBuffer?, held: ObjectReservation.Held?) {
            self.head = head
            self.encodedHead = encodedHead
            self.body = body
            self.held = held
        }
    }

    private var places: WritePlaces { WritePlaces(primaries: target.primaries.count) }

    private func send(_ record: Record, to index: Int, at time: Timestamp, _ condition: PutCondition, place: Int) {
        guard record.body == nil else {
            return put(record, on: target.primaries[index], row: target.row(index), at: time, condition, place: place)
        }
        guard let stream else { return }
        let row = stream.handedOff.contains(index) ? nil : target.row(index)
        let commit = CommitUpload(
            timestamp: time, condition: condition, row: row, head: record.encodedHead, stamp: stamp(for: place))
        stream.commit(commit, index: index)
    }

    /// A handoff gets a write that counts already, and so belongs to any snapshot that has closed its epoch since.
    private func stamp(for place: Int) -> ContainerEpoch? {
        place < target.primaries.count || target.isEventual ? target.stamp : nil
    }

    /// A primary that the reservation did not need gets the record only once the write counts, as a handoff does.
    /// A handoff cannot get a body that has streamed by; the replicator makes up for that replica.
    private func send(_ record: Record, insteadOf index: Int, toHandoff number: Int, at time: Timestamp) -> Bool {
        if record.held?.leftOut(of: target).contains(index) == true {
            send(record, to: index, at: time, .none, place: places.handoff(index))
            return true
        }
        guard record.body != nil, let device = target.handoff(index: number) else { return false }
        put(record, on: device, row: nil, at: time, .none, place: places.handoff(index))
        return true
    }

    private func put(
        _ record: Record, on device: UInt16, row: RowTarget?, at time: Timestamp, _ condition: PutCondition, place: Int
    ) {
        guard let body = record.body, fragments?.willSendRecord() ?? links?.willSendRecord() ?? true else {
            return fail(OperationError(StorageFailure(.deadline, "the record is too late for its fragments")))
        }
        let put = PutObject(
            address: ObjectAddress(device: device, policy: target.policy, hash: target.hash), timestamp: time,
            condition: condition, row: row, head: record.encodedHead, body: body, reserveAccess: target.reserveAccess,
            stamp: stamp(for: place))
        ask(.putObject(put), device: device, place: place)
    }

    private func sendRow(of head: ObjectHead, for index: Int, at time: Timestamp) {
        guard let row = target.putRow(index, head, time) else {
            write?.receiveRow(.failed(StorageFailure(.noDevice, "the container has no replicas")), from: index)
            return
        }
        ask(.putRow(row), device: row.table.device, place: places.row(index))
    }

    private func ask(_ request: StorageRequest, device: UInt16, place: Int) {
        let fanOut =
            fanOut
            ?? FanOut(loop) { [unowned self] reply, place in
                switch places.role(of: place) {
                case .primary(let index): write?.receive(reply, from: index)
                case .handoff(let index): write?.receiveHandoff(reply, from: index)
                case .row(let index): write?.receiveRow(reply, from: index)
                }
            }
        self.fanOut = fanOut
        fanOut.ask(request, device: device, index: place, timeout: loop.limits.writeTimeout)
    }

    private func finishWrite(_ result: ReplicatedWrite.Result) {
        if case .stored(let time) = result {
            // A replica that is still at its commit finishes it, and nobody waits for that.
            stream?.detach { [fragments] reply, index in
                if case .stored = reply { fragments?.confirm([index], recordedAt: time) }
            }
            fragments?.confirm(recordedAt: time)
            links?.confirm(recordedAt: time)
        }
        self.result = result
        if case .unavailable(let failure) = result, failure.reason == .closed {
            write = nil
            fanOut.take()?.detach()
            stream?.ignoreCommits()
        } else {
            release()
        }
        wake()
    }
}
