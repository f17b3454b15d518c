package import Access
import ErasureCoding
package import NIOCore
import Ring
package import StorageWire

/// Takes a body from a client and makes it an object: durable on a majority, listed on a majority, then acknowledged.
///
/// Bodies up to `StoreLimits.inlineBody` travel in one message; larger ones stream to all replicas at once while they arrive, hashed
/// on worker threads. Bound to its event loop.
package final class ObjectUpload {
    package enum Outcome {
        case stored(Timestamp, etag: [UInt8], size: Int64)
        /// What is there is not as the condition wants it, or newer than a write whose time was given.
        case conditionFailed
        /// `seal` refused (a checksum that the client sent does not match, say).
        case refused
        case unavailable(StorageFailure)
    }

    /// What must hold of the object that is replaced; `nil`: there is none. Nobody else writes between the answer and the write.
    package typealias Condition = (ObjectReply?) -> Bool

    typealias Preparation = (_ then: @escaping (StorageFailure?) -> Void) -> Void

    /// How the object reaches its replicas: in one message, or by the commits of a stream.
    private struct Delivery {
        var head: ObjectHead
        var etag: [UInt8]
        var handedOff: Set<Int> = []
        var send: (Int, Timestamp) -> Void
        var sendToHandoff: (Int, Int, Timestamp) -> Bool
    }

    private let loop: ProxyLoop
    private var target: ObjectTarget
    private let condition: Condition?
    private let expectedLength: Int64
    private let seal: ([UInt8], Int64) -> ObjectHead?
    private var completion: ((Outcome) -> Void)?
    /// Of the write, when it may have no other; then it has no condition.
    var timestamp: Timestamp?
    /// What a write with a condition is a repetition of; see `ObjectReservation`.
    var repeated: Timestamp?
    /// When its container was known to keep no versions, if that matters.
    var unversionedSince: NIODeadline?
    /// The version that it makes, where its container keeps versions.
    package var version: VersionID?
    /// What has to be done when the body is whole, before any replica keeps it.
    var preparation: Preparation?
    /// Runs after `preparation`, for a step that leaves something behind if the upload is then refused.
    var lastPreparation: Preparation?
    /// The upload is refused as soon as its body is longer; see `QuotaCheck`.
    var quotaRoom = Int64.max
    /// Held until the commit has ended.
    var quotaTicket: QuotaCommits.Ticket?
    /// Told to stop and go on reading the client.
    package var onPause: ((Bool) -> Void)?

    private var small: ByteBuffer?
    private var stream: UploadStream?
    /// Set when the body is erasure-coded.
    private var fragments: FragmentWrite?
    /// Set when the body is that of other objects.
    private var links: LinkWrite?
    private(set) var size: Int64 = 0
    private var write: ReplicatedWrite?
    private var reservation: ObjectReservation?
    /// The reservation for its condition. A caller that has one of its own sets it, and gives no condition.
    var held: ObjectReservation.Held?
    private var isAdmitted = false
    private var check: ObjectRead?
    private var refusals = 0
    private var isHeld = false
    private var isFinishPending = false
    private var fanOut: FanOut?

    /// - Parameters:
    ///   - expectedLength: the body's length, -1 when the client did not say.
    ///   - seal: is given ETag (MD5, 16 bytes) and size when the body is whole, and makes the head; `nil` refuses the object.
    package init(
        _ loop: ProxyLoop, target: ObjectTarget, condition: Condition? = nil, expectedLength: Int64,
        seal: @escaping ([UInt8], Int64) -> ObjectHead?, completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.condition = condition
        self.expectedLength = expectedLength
        self.seal = seal
        self.completion = completion
    }

    /// Encrypts what goes to the replicas. To be set before the first byte.
    var cipher: BodyCipher?
    /// Makes the ETag, where the body is one of several that somebody wants the MD5 of. To be set before the first byte.
    package var series: SeriesMD5?

    /// Makes the ETag in place of a digest of its own. To be set before the first byte.
    var digest: BodyDigest?

    /// The next bytes of the body.
    package func write(_ chunk: ByteBuffer) {
        guard completion != nil, chunk.readableBytes > 0 else { return }
        size += Int64(chunk.readableBytes)
        guard size <= quotaRoom else { return end(.unavailable(WriteRefusal.quota.failure)) }
        if let stream { return stream.write(chunk) }
        let inline = target.fragments == nil ? loop.limits.inlineBody : loop.limits.largestReplicatedBody
        if size <= Int64(inline), expectedLength <= Int64(inline) {
            if small == nil { small = chunk } else { small?.writeImmutableBuffer(chunk) }
            return
        }
        openStream()
        if let small { stream?.write(small) }
        small = nil
        stream?.write(chunk)
    }

    /// The body is whole.
    package func finish() {
        guard completion != nil else { return }
        isFinishPending = isHeld
        guard !isHeld else { return }
        if let stream { return stream.finish() }
        let body = small ?? ByteBuffer()
        small = nil
        if target.fragments != nil, FragmentedBody.isReference(cipher?.applied(to: body, at: 0) ?? body) {
            openStream()
            stream?.write(body)
            stream?.finish()
            return
        }
        if let given: any RunningMD5 = series ?? digest {
            given.update(body)
            return hashed(body, etag: given.finish())
        }
        guard body.readableBytes <= SmallDigests.longest else { return hashed(body, etag: BodyDigest.md5(body)) }
        loop.smallDigests.add(body, for: self)
    }

    /// Adds a step that runs after the present `preparation` has succeeded.
    func addPreparation(_ step: @escaping Preparation) {
        guard let first = preparation else { return preparation = step }
        preparation = { [weak self] then in
            first { failure in
                if failure == nil, self?.completion != nil { step(then) } else { then(failure) }
            }
        }
    }

    /// Postpones `finish` until `proceed`.
    func hold() { isHeld = true }

    func proceed() {
        isHeld = false
        if isFinishPending { finish() }
    }

    /// Fails an upload that is held. Its completion runs later, because its owner may not have it yet.
    func abort(_ failure: StorageFailure) {
        loop.eventLoop.assumeIsolated().execute { [self] in end(.unavailable(failure)) }
    }

    /// Takes stored bodies in place of `write` and `finish`, without copying them.
    ///
    /// - Parameter otherwise: called if that is not possible. The upload is then as it was before.
    package func share(_ sources: [BodySource], etag: [UInt8], otherwise: @escaping () -> Void) {
        guard let links = LinkWrite(loop, sources, for: target) else { return otherwise() }
        self.links = links
        links.start { [self] isLinked in
            guard isLinked else {
                self.links.take()?.end()
                return otherwise()
            }
            size = links.body.size
            guard let head = seal(etag, size) else { return end(.refused) }
            putSmall(head: head, body: links.body.encoded(), etag: etag)
        }
    }

    /// Goes on with a small body.
    func hashed(_ body: ByteBuffer, etag: [UInt8]) {
        // The client may have gone away meanwhile.
        guard completion != nil else { return }
        guard let head = seal(etag, size) else { return end(.refused) }
        putSmall(head: head, body: cipher?.applied(to: body, at: 0) ?? body, etag: etag)
    }

    /// Whether it is too late to `cancel`.
    var hasEnded: Bool { completion == nil }

    /// The client went away: nothing becomes visible, what was staged is given back.
    package func cancel() {
        completion = nil
        release()
    }

    private func putSmall(head: ObjectHead, body: ByteBuffer, etag: [UInt8]) {
        let fanOut = openFanOut()
        let encoded = head.encoded()
        let timeout = loop.limits.writeTimeout
        func ask(
            _ device: UInt16, _ row: RowTarget?, _ timestamp: Timestamp, place: Int, _ condition: PutCondition = .none
        ) {
            guard fragments?.willSendRecord() ?? links?.willSendRecord() ?? true else {
                return end(.unavailable(StorageFailure(.deadline, "the record is too late for its fragments")))
            }
            let put = PutObject(
                address: ObjectAddress(device: device, policy: target.policy, hash: target.hash),
                timestamp: timestamp, condition: condition, row: row, head: encoded, body: body,
                reserveAccess: target.reserveAccess)
            fanOut.ask(.putObject(put), device: device, index: place, timeout: timeout)
        }
        begin(
            Delivery(
                head: head, etag: etag,
                send: { [unowned self] index, timestamp in
                    ask(target.primaries[index], target.row(index), timestamp, place: index, putCondition)
                },
                sendToHandoff: { [unowned self] index, number, timestamp in
                    if isLeftOut(index) {
                        ask(target.primaries[index], target.row(index), timestamp, place: places.handoff(index))
                        return true
                    }
                    guard let device = target.handoff(index: number) else { return false }
                    ask(device, nil, timestamp, place: places.handoff(index))
                    return true
                }))
    }

    /// For what travels in one message: small objects, and the rows of primaries that are away.
    private func openFanOut() -> FanOut {
        if let fanOut { return fanOut }
        let fanOut = FanOut(loop) { [unowned self] reply, place in
            switch places.role(of: place) {
            case .primary(let index): write?.receive(reply, from: index)
            case .handoff(let index): write?.receiveHandoff(reply, from: index)
            case .row(let index): write?.receiveRow(reply, from: index)
            }
        }
        self.fanOut = fanOut
        return fanOut
    }

    private var places: WritePlaces { WritePlaces(primaries: target.primaries.count) }

    private func openStream() {
        fragments = target.fragments.map { FragmentWrite(loop, target: target, placement: $0) }
        let stream =
            fragments.map { UploadStream(loop, to: $0.destination, expectedLength: expectedLength, cipher: cipher) }
            ?? UploadStream(loop, target: target, expectedLength: expectedLength, cipher: cipher)
        self.stream = stream
        stream.reserveAccess = target.reserveAccess
        stream.onPause = { [unowned self] paused in onPause?(paused) }
        stream.onFailure = { [unowned self] failure in end(.unavailable(failure)) }
        stream.onWhole = { [unowned self] etag in commit(stream, etag: etag) }
        stream.onCommitReply = { [unowned self, unowned stream] reply, index in
            if let fragments {
                fragments.receive(reply, from: index)
            } else if stream.handedOff.contains(index) {
                write?.receiveHandoff(reply, from: index)
            } else {
                write?.receive(reply, from: index)
            }
        }
        stream.open(hashedBy: series ?? digest ?? BodyDigest())
    }

    private func commit(_ stream: UploadStream, etag: [UInt8]) {
        guard let head = seal(etag, size) else { return end(.refused) }
        if let fragments {
            return fragments.commit(stream, size: size) { [unowned self, unowned fragments] failure in
                if let failure { return end(.unavailable(failure)) }
                putSmall(head: head, body: fragments.body.encoded(), etag: etag)
            }
        }
        let encoded = head.encoded()
        func commit(_ index: Int, _ timestamp: Timestamp, _ condition: PutCondition) {
            let row = stream.handedOff.contains(index) ? nil : target.row(index)
            stream.commit(
                CommitUpload(timestamp: timestamp, condition: condition, row: row, head: encoded), index: index)
        }
        begin(
            Delivery(
                head: head, etag: etag, handedOff: stream.handedOff,
                send: { [unowned self] index, timestamp in commit(index, timestamp, putCondition) },
                // The bytes are gone by: the replicator makes up for a replica that was lost on the way.
                sendToHandoff: { [unowned self] index, _, timestamp in
                    guard isLeftOut(index) else { return false }
                    commit(index, timestamp, .none)
                    return true
                }))
    }

    private func begin(_ delivery: Delivery) {
        if let step = preparation.take() ?? lastPreparation.take() {
            step { [self] failure in
                guard completion != nil else { return }
                if let failure { end(.unavailable(failure)) } else { begin(delivery) }
            }
        } else if !isAdmitted, let admission = BucketAdmission(loop, target) {
            isAdmitted = true
            unversionedSince = nil
            admission.beforeWrite { [self] failure in
                guard completion != nil else { return }
                if let failure { end(.unavailable(failure)) } else { begin(delivery) }
            }
        } else if let since = unversionedSince, loop.eventLoop.now - since > Self.quickBody {
            unversionedSince = nil
            expectNoVersions(for: delivery)
        } else if condition == nil {
            write(delivery)
        } else if target.isEventual {
            // Without a majority of the primaries nobody can tell who was first.
            checkCondition { [unowned self] in write(delivery) }
        } else {
            reserve(for: delivery)
        }
    }

    private static let quickBody = TimeAmount.milliseconds(250)

    /// A client may take hours over its body, and what it would replace may have become a version meanwhile, a locked one too.
    private func expectNoVersions(for delivery: Delivery) {
        let container = TableTarget(cluster: loop.cluster, account: target.account, container: target.container)
        TableRead.run(loop, container) { [self] outcome in
            guard completion != nil else { return }
            switch outcome {
            case .unavailable(let failure) where !target.isEventual: end(.unavailable(failure))
            case .state(let state) where state.head.map({ Versioning($0) }) == .kept:
                end(.unavailable(StorageFailure(.busy, "the container has begun to keep versions during the upload")))
            case .state, .unavailable: begin(delivery)
            }
        }
    }

    private func write(_ delivery: Delivery) {
        target.route(by: loop)
        var shape = target.writeShape
        shape.isEventual = target.isEventual
        shape.handedOff = delivery.handedOff
        shape.reserved = held?.replicas
        shape.far = held?.far
        shape.omitsLiveReplica = held?.omitsLiveReplica ?? false
        shape.timestamp = held?.timestamp ?? timestamp
        let write = ReplicatedWrite(
            loop, shape: shape, send: delivery.send, sendToHandoff: delivery.sendToHandoff,
            sendRow: { [unowned self] index, timestamp in sendRow(index, delivery.head, timestamp) },
            completion: { [unowned self] result in
                switch result {
                case .stored(let timestamp): stored(at: timestamp, etag: delivery.etag)
                case .refused where timestamp != nil: end(.conditionFailed)
                case .refused: end(.unavailable(StorageFailure(.busy, "another write came first")))
                case .unavailable(let failure): end(.unavailable(failure))
                }
            })
        self.write = write
        write.start()
    }

    private func sendRow(_ index: Int, _ head: ObjectHead, _ timestamp: Timestamp) {
        guard let row = target.putRow(index, head, timestamp) else {
            write?.receiveRow(.failed(StorageFailure(.noDevice, "the container has no replicas")), from: index)
            return
        }
        openFanOut().ask(
            .putRow(row), device: row.table.device, index: places.row(index), timeout: loop.limits.writeTimeout)
    }

    private func stored(at timestamp: Timestamp, etag: [UInt8]) {
        // A third replica that is still at work comes to its end without us.
        stream?.detach { [fragments] reply, index in
            if case .stored = reply { fragments?.seal([index], recordedAt: timestamp) }
        }
        fragments?.seal(recordedAt: timestamp)
        links?.seal(recordedAt: timestamp)
        let outcome = Outcome.stored(timestamp, etag: etag, size: size)
        guard let admission = BucketAdmission(loop, target) else { return end(outcome) }
        admission.afterWrite(to: target, at: timestamp) { [self] failure in end(failure.map { .unavailable($0) } ?? outcome) }
        release()
    }

    private func end(_ outcome: Outcome) {
        let completion = completion
        self.completion = nil
        completion?(outcome)
        release()
    }

    private func release() {
        quotaTicket = nil
        reservation?.release()
        reservation = nil
        check?.end()
        check = nil
        write?.cancel()
        stream?.end()
        fragments?.end()
        fragments = nil
        links.take()?.end()
        fanOut?.detach()
        // The closures of the write hold the body, and this upload.
        write = nil
        stream = nil
        fanOut = nil
        onPause = nil
    }
}

// MARK: Conditions

extension ObjectUpload {
    private var putCondition: PutCondition { held == nil ? .none : .reserved }

    /// Whether a primary that can be reached is told of the write only when that counts: it was not needed for the condition.
    private func isLeftOut(_ index: Int) -> Bool {
        held?.leftOut(of: target).contains(index) ?? false
    }

    private func reserve(for delivery: Delivery) {
        let reservation = ObjectReservation(loop, target: target, after: repeated) { [unowned self] outcome in
            switch outcome {
            case .unavailable(let failure) where repeated != nil && failure.reason == .busy: end(.conditionFailed)
            case .unavailable(let failure): end(.unavailable(failure))
            case .held(let held):
                if held.meetsCondition {
                    self.held = held
                    self.reservation?.isWritten = true
                    return write(delivery)
                }
                self.reservation?.release()
                // What stands against it may be known to a minority only: it counts once a read has brought it to the others.
                checkCondition { [unowned self] in
                    refusals += 1
                    guard refusals < loop.limits.maximumWriteRounds else {
                        return end(.unavailable(StorageFailure(.busy, "the object changes all the time")))
                    }
                    reserve(for: delivery)
                }
            }
        }
        self.reservation = reservation
        reservation.takesTurns = true
        reservation.condition = condition
        reservation.start()
    }

    private func checkCondition(then goOn: @escaping () -> Void) {
        let check = ObjectRead(loop, target: target, wanted: .head) { [unowned self] outcome in
            let found: ObjectReply?
            switch outcome {
            case .unavailable(let failure): return end(.unavailable(failure))
            case .notFound: found = nil
            case .found(let reply): found = reply
            }
            if condition?(found) ?? true { goOn() } else { end(.conditionFailed) }
        }
        self.check?.end()
        self.check = check
        check.start()
    }
}
