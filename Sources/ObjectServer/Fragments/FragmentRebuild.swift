import Daemon
import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// Writes one fragment to a device of this node: a copy of the same fragment, or one computed from others.
///
/// Unchecked: bound to its event loop; one worker at a time uses the staged file.
final class FragmentRebuild: CallReceiver, @unchecked Sendable {
    private let server: ObjectServer
    private let log: DeviceLog
    private let key: ObjectKey
    private let index: Int
    private let timestamp: Timestamp
    private let sources: [FragmentSurvey.Copy]
    /// `nil` for a copy.
    private let transform: FragmentTransform?
    private let turn: FragmentLane.Turn
    private let eventLoop: any EventLoop
    private let promise: EventLoopPromise<ObjectFetch.Outcome>
    private var calls: [any StorageCall] = []
    private var opened = 0
    private var pieces: [ByteBuffer?] = []
    private var pieceLength = 0
    private var blob: (any StagedBody)?
    private var isOver = false

    private static let timeout = TimeAmount.seconds(15)
    private static let piece: Int64 = 512 << 10

    /// - Parameter sources: from `FragmentSurvey.sources`.
    init(
        _ key: ObjectKey, index: Int, timestamp: Timestamp, scheme: ErasureScheme, from sources: [FragmentSurvey.Copy],
        to log: DeviceLog, server: ObjectServer, turn: FragmentLane.Turn, on eventLoop: any EventLoop
    ) {
        self.key = key
        self.index = index
        self.timestamp = timestamp
        self.sources = sources
        self.log = log
        self.server = server
        self.turn = turn
        self.eventLoop = eventLoop
        let indexes = sources.map(\.index)
        transform = indexes == [index] ? nil : FragmentTransform(scheme, from: indexes, to: [index])
        promise = eventLoop.makePromise()
    }

    private var length: Int64 { sources[0].length }

    /// The future never fails.
    func start() -> EventLoopFuture<ObjectFetch.Outcome> {
        if transform == nil, sources.map(\.index) != [index] { fail(.malformed, "the fragments cannot be combined") }
        for (number, source) in sources.enumerated() where !isOver {
            guard let node = server.nodes.node(ofDevice: source.device) else {
                fail(.unreachable, "no node has device \(source.device)")
                break
            }
            let address = ObjectAddress(device: source.device, policy: key.policy, hash: key.hash)
            let call = node.call(
                .readObject(ReadObject(address: address, wanted: .body, isOwn: true, isRepair: true)),
                deadline: eventLoop.now + Self.timeout, on: eventLoop, receiver: self, tag: number)
            if isOver { call.end() } else { calls.append(call) }
        }
        return promise.futureResult
    }

    func received(_ reply: StorageReply, tag: Int) {
        guard !isOver else { return }
        switch reply {
        case .object(let fragment)
        where fragment.dataTimestamp == Fragment.dataTimestamp(index: sources[tag].index)
            && fragment.bodyLength == length:
            opened += 1
            if opened == sources.count { stage() }
        case .body(let bytes) where bytes.readableBytes == pieceLength && tag < pieces.count:
            pieces[tag] = bytes
            guard pieces.allSatisfy({ $0 != nil }) else { return }
            server.shares.admit(bytes: pieceLength, on: eventLoop) { [self] in
                if !isOver { append(pieces.compactMap { $0 }) }
            }
        case .failed(let failure): end(.failed(failure))
        default: fail(.busy, "a source of the fragment has changed")
        }
    }

    private func stage() {
        blob = log.packer.stage(length: length, policy: key.policy)
        // A source on this node replies before `start` has noted its call.
        guard blob == nil else { return eventLoop.execute { [self] in readNext() } }
        run { [log, length, key] () -> any StagedBody in
            let blob = try log.stageBlob(expectedLength: length, policy: key.policy)
            if length == 0 { try blob.seal() }
            return blob
        } then: { [self] staged in
            blob = staged
            readNext()
        }
    }

    private func readNext() {
        guard let blob else { return }
        guard blob.length < length else { return submit(blob) }
        let message = ReadBody(offset: blob.length, length: Int(min(Self.piece, length - blob.length)))
        pieceLength = message.length
        pieces = Array(repeating: nil, count: sources.count)
        for call in calls where !isOver { call.send(.readBody(message)) }
    }

    private func append(_ inputs: [ByteBuffer]) {
        guard let blob else { return }
        pieces = []
        run { [transform, length] in
            for bytes in transform?.apply(to: inputs) ?? inputs { try blob.append(bytes) }
            if blob.length == length { try blob.seal() } else if blob.isSyncDue() { blob.syncAhead() }
        } then: { [self] in
            readNext()
        }
    }

    private func submit(_ blob: any StagedBody) {
        guard !isOver else { return }
        endCalls()
        turn.awaitCommit(of: length)
        let write = Write.restore(
            key, timestamp: timestamp.rawValue, dataTimestamp: Fragment.dataTimestamp(index: index).rawValue,
            metadata: sources[0].head, body: blob.body)
        server.submit(write, to: log, on: eventLoop, isPatient: true) { [self] outcome in
            switch outcome {
            case .stored: end(.stored(bytes: length))
            case .failed(let error): end(.failed(StorageFailure(error)))
            default: fail(.busy, "the device has a newer record of the fragment")
            }
        }
    }

    private func run<Value: Sendable>(_ work: @escaping @Sendable () throws -> Value, then: @escaping (Value) -> Void) {
        log.workers.run(on: eventLoop, as: .repair, work).assumeIsolated().whenComplete { [self] result in
            switch result {
            case .success(let value): then(value)
            case .failure(let error):
                end(.failed((error as? DeviceLogError).map { StorageFailure($0) } ?? StorageFailure(.closing)))
            }
        }
    }

    private func fail(_ reason: StorageFailure.Reason, _ detail: String) {
        end(.failed(StorageFailure(reason, detail)))
    }

    private func endCalls() {
        for call in calls { call.end() }
        calls = []
    }

    private func end(_ outcome: ObjectFetch.Outcome) {
        guard !isOver else { return }
        isOver = true
        endCalls()
        if let blob, case .failed = outcome { log.workers.submit { blob.discard() } }
        promise.succeed(outcome)
    }
}
