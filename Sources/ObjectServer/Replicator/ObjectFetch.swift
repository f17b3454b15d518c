import Daemon
import DeviceLog
import NIOCore
import Ring
import StorageWire

/// Brings one object from another device to one of this node: the newest record there, of whatever kind and time.
///
/// Unchecked: bound to its event loop; the staged file is in the hands of one worker at a time.
final class ObjectFetch: CallReceiver, @unchecked Sendable {
    enum Outcome: Equatable, Sendable {
        /// What the source has is durable here, or something newer.
        case stored(bytes: Int64)
        /// The source has nothing.
        case nothing
        case failed(StorageFailure)
    }

    /// What has one of these times is stored as if it had just been put, at the other one.
    struct Renewal {
        var of: Timestamp
        var at: Timestamp
    }

    private let log: DeviceLog
    private let key: ObjectKey
    private let device: UInt16
    private let fetcher: ObjectFetcher
    private let server: ObjectServer
    private let eventLoop: any EventLoop
    private let promise: EventLoopPromise<Outcome>
    private let renewal: Renewal?
    private let isAwaited: Bool
    private let reserveAccess: ReserveAccess
    private let onWritten: (WriteOutcome, ObjectReply?) -> Void
    private var call: (any StorageCall)?
    private var source: UInt16 = 0
    private var object: ObjectReply?
    private var blob: (any StagedBody)?
    private var asked: Int64 = 0
    private var isOver = false

    private static let timeout = TimeAmount.seconds(15)

    /// - Parameters:
    ///   - isAwaited: a client waits for it, so it does not queue behind repairs.
    ///   - onWritten: hears what became of the write here, and of what object; nil for a deletion.
    init(
        _ key: ObjectKey, to device: UInt16, _ log: DeviceLog, fetcher: ObjectFetcher, renewal: Renewal? = nil, isAwaited: Bool = true,
        reserveAccess: ReserveAccess = .none, onWritten: @escaping (WriteOutcome, ObjectReply?) -> Void
    ) {
        self.reserveAccess = reserveAccess
        self.renewal = renewal
        self.isAwaited = isAwaited
        self.onWritten = onWritten
        self.key = key
        self.log = log
        self.device = device
        self.fetcher = fetcher
        server = fetcher.server
        eventLoop = fetcher.eventLoop
        promise = eventLoop.makePromise()
    }

    /// On the event loop. The future never fails.
    func start(from source: UInt16, on node: any StorageNode) -> EventLoopFuture<Outcome> {
        self.source = source
        let address = ObjectAddress(device: source, policy: key.policy, hash: key.hash)
        let call = node.call(
            .readObject(ReadObject(address: address, wanted: .body, isOwn: true, isRepair: !isAwaited)),
            deadline: eventLoop.now + Self.timeout, on: eventLoop, receiver: self, tag: 0)
        // The reply may have come within the call.
        if !isOver { self.call = call }
        return promise.futureResult
    }

    func received(_ reply: StorageReply, tag: Int) {
        guard !isOver else { return }
        switch reply {
        case .absent: end(.nothing)
        case .tombstone(let timestamp):
            let deletion = ObjectFetcher.Deletion(key: key, timestamp: timestamp)
            let work: DiskWork = isAwaited ? .transfer : .repair
            screen(.init(deletion, from: source)) { [self] in
                fetcher.store([deletion], on: device, log, isPatient: false, as: work) { [self] in completed($1) }
            }
        case .object(var object):
            if let renewal, renewal.of == object.timestamp {
                object.timestamp = renewal.at
                object.dataTimestamp = renewal.at
            }
            self.object = object
            if let body = object.body { return submit(.inline(body)) }
            run { [log, key, object] in
                log.twin(of: key, head: object.head, dataTimestamp: object.dataTimestamp, length: object.bodyLength)
            } then: { [self, object] twin in
                if let twin { submit(twin) } else { stage(object) }
            }
        case .body(let bytes):
            server.shares.admit(bytes: bytes.readableBytes, on: eventLoop) { [self] in
                if !isOver { append(bytes) }
            }
        case .failed(let failure): end(.failed(failure))
        default: end(.failed(StorageFailure(.malformed, "not an answer to a read")))
        }
    }

    // MARK: A large body

    private func stage(_ object: ObjectReply) {
        run { [log, key, reserveAccess] () throws(DeviceLogError) -> any StagedBody in
            if let packed = log.packer.stage(length: object.bodyLength, policy: key.policy) { return packed }
            return try log.stageBlob(expectedLength: object.bodyLength, policy: key.policy, reserveAccess: reserveAccess)
        } then: {
            [self] blob in
            self.blob = blob
            askNext()
        }
    }

    private func askNext() {
        guard let call, let object, blob != nil, asked == blob?.length ?? 0 else { return }
        guard asked < object.bodyLength else { return seal() }
        let length = Int(min(object.bodyLength - asked, Int64(ReadBody.maximumLength)))
        asked += Int64(length)
        call.send(.readBody(ReadBody(offset: asked - Int64(length), length: length)))
    }

    private func append(_ bytes: ByteBuffer) {
        guard let blob, Int64(bytes.readableBytes) == asked - blob.length else {
            return end(.failed(StorageFailure(.malformed, "a piece of another length than was asked for")))
        }
        run { [log] () throws(DeviceLogError) in
            guard blob.usesDisk else { return try blob.append(bytes) }
            try log.scheduler.inOneRun { () throws(DeviceLogError) in try blob.append(bytes) }
            if blob.isSyncDue() { blob.syncAhead() }
        } then: { [self] in
            askNext()
        }
    }

    private func seal() {
        guard let blob else { return }
        call?.end()
        call = nil
        run { () throws(DeviceLogError) in
            try blob.seal()
        } then: { [self] in
            submit(blob.body)
        }
    }

    private func run<Value: Sendable>(
        _ work: @escaping @Sendable () throws(DeviceLogError) -> Value, then next: @escaping (Value) -> Void
    ) {
        log.workers.run(on: eventLoop, as: isAwaited ? .transfer : .repair) { try work() }.assumeIsolated().whenComplete { [self] result in
            guard !isOver else { return }
            switch result {
            case .success(let value): next(value)
            case .failure(let error):
                end(.failed((error as? DeviceLogError).map { StorageFailure($0) } ?? StorageFailure(.closing)))
            }
        }
    }

    // MARK: The end

    private func submit(_ body: WriteBody) {
        guard let object else { return }
        screen(.init(object, of: key, from: source)) { [self] in write(object, body) }
    }

    /// Comes last, because a snapshot may be taken while a large body arrives.
    private func screen(_ offer: ObjectFetcher.Offer, then next: @escaping () -> Void) {
        guard renewal == nil else { return next() }
        FenceExchange(server: server, log: log, eventLoop: eventLoop).learn(fromSource: source) { [self] failure in
            if let failure { return end(.failed(failure)) }
            fetcher.screen(offer, on: device, log) { [self] refusal in
                guard !isOver else { return }
                if let refusal { end(.failed(refusal)) } else { next() }
            }
        }
    }

    private func write(_ object: ObjectReply, _ body: WriteBody) {
        if let error = ExpiryIndex.note(
            object.head, of: key, timestamp: object.timestamp.rawValue, in: log, reserveAccess)
        {
            return completed(.failed(error))
        }
        let write = Write.restore(
            key, timestamp: object.timestamp.rawValue, dataTimestamp: object.dataTimestamp.rawValue,
            metadata: object.head, body: body)
        server.submit(write, to: log, on: eventLoop, isPatient: !isAwaited, reserveAccess: reserveAccess) { [self] in completed($0) }
    }

    private func completed(_ outcome: WriteOutcome) {
        onWritten(outcome, object)
        end(Outcome(outcome, bytes: object?.bodyLength ?? 0))
    }

    private func end(_ outcome: Outcome) {
        guard !isOver else { return }
        isOver = true
        call?.end()
        call = nil
        if let blob, outcome != .stored(bytes: object?.bodyLength ?? 0) {
            log.workers.submit { blob.discard() }
        }
        promise.succeed(outcome)
    }
}

extension WriteOutcome {
    /// Whether an object that was fetched had metadata at least as new as what is here, but of a body which is no more.
    func isVoid(_ object: ObjectReply) -> Bool {
        if case .superseded(let newest) = self { newest <= object.timestamp.rawValue } else { false }
    }
}

extension ObjectFetch.Outcome {
    /// What became of the write of an object that was fetched.
    init(_ outcome: WriteOutcome, bytes: Int64) {
        switch outcome {
        case .stored: self = .stored(bytes: bytes)
        // Something newer is here.
        case .superseded, .replaced: self = .stored(bytes: 0)
        case .failed(let error): self = .failed(StorageFailure(error))
        // The next pass fetches it.
        case .excluded, .fenced: self = .failed(StorageFailure(.busy, "the object is reserved for a conditional write"))
        case .outdated: self = .failed(StorageFailure(.busy, "the source has to write it again"))
        case .missing, .baseMismatch, .conditionFailed, .refused, .listed:
            self = .failed(StorageFailure(.io, "\(outcome)"))
        }
    }
}
