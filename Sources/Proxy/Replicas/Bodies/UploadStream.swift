package import Access
import Daemon
import ErasureCoding
package import NIOCore
import Ring
package import StorageWire

/// A large body on its way to all replicas at once: sent in chunks, hashed on a worker meanwhile, held back by the slowest replica and by
/// the hash. A replica that takes nothing for `StoreLimits.uploadStall` while the others wait for it is given up,
/// and one on a slow disk as soon as it holds them up.
///
/// Bound to its event loop.
package final class UploadStream {
    /// The devices that take the body: each all of it, or each one fragment.
    struct Destination {
        var space: UInt8
        var hash: PathHash
        var devices: [UInt16]
        /// How many of them must take it.
        var quorum: Int
        /// Set for fragments.
        var layout: StripeLayout?
        /// The next handoff, if one may stand in for the device at `index`, which failed before the first byte.
        var handoff: (_ number: Int, _ index: Int, _ devices: [UInt16]) -> UInt16?
    }

    private let loop: ReplicaLoop
    private var destination: Destination
    private var encoder: StripeEncoder?
    private let expectedLength: Int64
    /// To be set before `open`.
    var reserveAccess = ReserveAccess.none

    package var onPause: ((Bool) -> Void)?
    package var onFailure: ((StorageFailure) -> Void)?
    private var busyReplicas = 0
    /// All bytes are sent and hashed; given the MD5.
    package var onWhole: (([UInt8]) -> Void)?
    package var onCommitReply: ((StorageReply, Int) -> Void)?

    private struct Replica {
        var acknowledged: Int64 = 0
        var failed = false
        /// The opening and chunks that have had no answer.
        var unanswered = 0
        /// Commits that have had no answer; only the last one's counts.
        var commits = 0
        var isCommitAwaited = false
        var distance = NodeDistance.sameSite
    }

    private var fanOut: FanOut?
    private var replicas: [Replica]
    /// Primaries in whose place a handoff takes the body.
    private(set) var handedOff: Set<Int> = []
    private var handoffs = 0
    /// Makes the pieces that are sent. They are also hashed, unless they are encrypted.
    private var gather: PieceGather
    /// Makes the pieces that are hashed, if the others are encrypted.
    private var plaintext: PieceGather?
    private var digest: StreamDigest?
    /// Set in place of `digest`.
    private var opaqueETag: OpaqueETag?
    /// Received, and to be sent to the replicas before this turn ends.
    private var unsent = CircularBuffer<ByteBuffer>()
    private var isSending = false
    private var received: Int64 = 0
    private var hashed: Int64 = 0
    private var sent: Int64 = 0
    private var isPaused = false
    /// Looks after replicas that hold up the others.
    private var stallWatch: Scheduled<Void>?
    /// Fragments wait briefly until their devices have accepted the upload, because a handoff cannot step in later.
    private var openingWait: Scheduled<Void>?
    private var hasLastPiece = false
    private var isWhole = false
    /// From here on the commit's quorum decides what a lost replica means.
    private var isCommitting = false
    private var isEnded = false
    /// Among the uploads that share the loop's memory.
    private var isCounted = false
    /// Memory for what far replicas have not taken yet.
    private var loan: WindowBudget.Loan?
    private let began: NIODeadline

    private static let openingTimeout = TimeAmount.milliseconds(500)

    /// - Parameter cipher: encrypts what is sent; the MD5 is that of the bytes as they came.
    package convenience init(
        _ loop: ReplicaLoop, target: ObjectTarget, expectedLength: Int64, cipher: BodyCipher? = nil
    ) {
        let replicas = Destination(
            space: target.policy, hash: target.hash, devices: target.primaries,
            quorum: Quorum(replicas: target.primaries.count).majority,
            handoff: { number, _, _ in target.isEventual ? target.handoff(index: number) : nil })
        self.init(loop, to: replicas, expectedLength: expectedLength, cipher: cipher)
    }

    init(_ loop: ReplicaLoop, to destination: Destination, expectedLength: Int64, cipher: BodyCipher?) {
        self.loop = loop
        began = loop.eventLoop.now
        self.destination = destination
        encoder = destination.layout.map { StripeEncoder($0, allocator: PieceMemory.allocator) }
        self.expectedLength =
            expectedLength < 0 ? expectedLength : destination.layout?.fragmentLength(ofBody: expectedLength) ?? expectedLength
        // Of two pieces one is on its way while the other one fills.
        let piece = min(loop.limits.uploadPiece, loop.limits.uploadWindow / 2, UploadChunk.maximumChunk)
        gather = PieceGather(size: piece, cipher: cipher)
        plaintext = cipher == nil ? nil : PieceGather(size: piece)
        replicas = Array(repeating: Replica(), count: destination.devices.count)
    }

    /// The devices in use, with handoffs in the places of the primaries that they stand in for.
    var devices: [UInt16] { destination.devices }

    /// Asks the replicas to take a body.
    package func open(hashedBy md5: any RunningMD5) {
        guard !devices.isEmpty else { return onFailure?(.unknownPolicy) ?? () }
        let fanOut = FanOut(loop) { [unowned self] reply, index in receive(reply, from: index) }
        self.fanOut = fanOut
        loop.uploads.begin()
        isCounted = true
        if let opaque = md5 as? OpaqueETag {
            (opaqueETag, plaintext) = (opaque, nil)
        } else {
            digest = StreamDigest(md5, by: loop.digestLanes) {
                [loopBound = NIOLoopBound(self, eventLoop: loop.eventLoop), eventLoop = loop.eventLoop] bytes in
                eventLoop.execute { loopBound.value.noteHashed(bytes) }
            }
        }
        if encoder != nil {
            openingWait = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.openingTimeout) { [weak self] in
                self?.endOpening()
            }
        }
        for index in devices.indices { replicas[index].unanswered += 1 }
        for index in devices.indices where !isEnded { open(index, on: devices[index]) }
    }

    private func endOpening() {
        openingWait?.cancel()
        openingWait = nil
        sendAll()
    }

    private func open(_ index: Int, on device: UInt16) {
        let address = ObjectAddress(device: device, policy: destination.space, hash: destination.hash)
        replicas[index].distance = loop.cluster.distance(of: device)
        fanOut?.ask(
            .openUpload(OpenUpload(address: address, expectedLength: expectedLength, reserveAccess: reserveAccess)),
            device: device, index: index, timeout: loop.limits.writeTimeout)
    }

    /// Where handoffs count, one takes the place of a replica that is lost before it was sent anything.
    private func handOff(_ index: Int) -> Bool {
        guard sent == 0, let device = destination.handoff(handoffs, index, devices) else { return false }
        destination.devices[index] = device
        handoffs += 1
        handedOff.insert(index)
        replicas[index] = Replica(unanswered: 1)
        open(index, on: device)
        return true
    }

    package func write(_ chunk: ByteBuffer) {
        guard !isEnded else { return }
        received += Int64(chunk.readableBytes)
        if opaqueETag != nil { hashed = received }
        plaintext?.window = loop.uploads.window
        plaintext?.add(chunk) { digest?.add($0) }
        gather.window = loop.uploads.window
        gather.add(chunk) { enqueue($0) }
        sendAll()
        updatePause()
    }

    private func enqueue(_ piece: ByteBuffer) {
        if plaintext == nil { digest?.add(piece) }
        unsent.append(piece)
    }

    private func sendAll() {
        // A replica that fails here may let the source go on, into this function: the outer call sends what that adds, in order.
        guard !isSending, openingWait == nil else { return }
        isSending = true
        while !isEnded, sendNext() {}
        isSending = false
        noteWhole()
    }

    package func finish() {
        guard !isEnded else { return }
        if let rest = plaintext?.takeRest() { digest?.add(rest) }
        if let rest = gather.takeRest() { enqueue(rest) }
        hasLastPiece = true
        sendAll()
        isWhole = true
        // Nobody waits for a slow replica any more.
        stallWatch?.cancel()
        stallWatch = nil
        noteWhole()
    }

    package func commit(_ message: CommitUpload, index: Int) {
        guard !replicas[index].failed else {
            onCommitReply?(.failed(StorageFailure(.unreachable, "lost during the upload")), index)
            return
        }
        replicas[index].commits += 1
        replicas[index].isCommitAwaited = true
        fanOut?.follow(.commitUpload(message), index: index, timeout: loop.limits.commitTimeout)
    }

    /// Replies to the commits so far are not reported. The body can be committed again.
    func ignoreCommits() {
        for index in replicas.indices { replicas[index].isCommitAwaited = false }
    }

    /// Nothing is heard any more; replicas that are still at their commit are left to finish it.
    ///
    /// - Parameter onLastReply: hears how it ends for each of those.
    package func detach(onLastReply: @escaping (StorageReply, Int) -> Void) {
        // The bytes that are on their way to a far replica count until it has them.
        fanOut?.detach { [loan] reply, index in withExtendedLifetime(loan) { onLastReply(reply, index) } }
        fanOut = nil
        end()
    }

    package func end() {
        isEnded = true
        if isCounted { loop.uploads.end() }
        isCounted = false
        loan = nil
        stallWatch?.cancel()
        stallWatch = nil
        fanOut?.end()
        fanOut = nil
        // It holds this stream.
        digest = nil
        unsent.removeAll()
        encoder = nil
        openingWait?.cancel()
        openingWait = nil
        onPause = nil
        onFailure = nil
        onWhole = nil
        onCommitReply = nil
    }

    /// Sends one piece or one stripe. Returns `false` if there is none.
    private func sendNext() -> Bool {
        guard encoder != nil else {
            guard let piece = unsent.popFirst() else { return false }
            send(piece.readableBytes) { _ in piece }
            return true
        }
        while let piece = unsent.popFirst() { encoder?.add(piece) }
        guard let stripe = encoder?.next(isComplete: hasLastPiece) else { return false }
        send(stripe[0].readableBytes) { stripe[$0] }
        return true
    }

    private func send(_ length: Int, chunk: (_ index: Int) -> ByteBuffer) {
        sent += Int64(length)
        for index in replicas.indices where !isEnded && !replicas[index].failed {
            replicas[index].unanswered += 1
            fanOut?.follow(.chunk(UploadChunk(bytes: chunk(index))), index: index, timeout: loop.limits.commitTimeout)
        }
    }

    private func noteHashed(_ bytes: Int) {
        guard !isEnded else { return }
        hashed += Int64(bytes)
        updatePause()
        noteWhole()
    }

    private func noteWhole() {
        guard !isEnded, isWhole, !isSending, openingWait == nil, !isCommitting, hashed == received,
            let etag = digest?.finish() ?? opaqueETag?.finish()
        else { return }
        isCommitting = true
        onWhole?(etag)
    }

    /// Answers come in the order of the messages.
    private func receive(_ reply: StorageReply, from index: Int) {
        guard !isEnded, !replicas[index].failed else { return }
        defer { if openingWait != nil, hasOpened { endOpening() } }
        if replicas[index].unanswered > 0 {
            replicas[index].unanswered -= 1
            guard case .accepted(let bytes) = reply else { return fail(index, StorageFailure(unexpected: reply)) }
            replicas[index].acknowledged += Int64(bytes)
            replicas[index].distance = loop.cluster.distance(of: devices[index])
            return updatePause()
        }
        guard replicas[index].commits > 0 else { return }
        if case .failed(let failure) = reply, failure.reason != .closed { return fail(index, failure) }
        replicas[index].commits -= 1
        if replicas[index].commits == 0, replicas[index].isCommitAwaited { onCommitReply?(reply, index) }
    }

    /// Whether every device has replied to the opening, except perhaps a far minority.
    private var hasOpened: Bool {
        replicas.allSatisfy { $0.failed || $0.unanswered == 0 }
            || loop.cluster.hasNearQuorum(destination.quorum, of: devices) { index in
                replicas[index].failed ? .failed : replicas[index].unanswered == 0 ? .replied : .awaited
            }
    }

    private func fail(_ index: Int, _ failure: StorageFailure) {
        guard !replicas[index].failed, !handOff(index) else { return }
        replicas[index].failed = true
        fanOut?.end(index: index)
        if failure.reason == .busy { busyReplicas += 1 }
        if replicas[index].commits > 0 {
            replicas[index].commits = 0
            if replicas[index].isCommitAwaited { onCommitReply?(.failed(failure), index) }
        } else if replicas.count(where: { !$0.failed }) < destination.quorum, !isCommitting {
            // Clients do not retry when they hear that the store is full.
            let mayFit = replicas.count(where: { !$0.failed }) + busyReplicas >= destination.quorum
            onFailure?(failure.reason == .full && mayFit ? .fullAndSlow : failure)
        } else {
            updatePause()
        }
    }

    /// Reading stops while more than the window is received and not yet hashed and taken by a majority, or half as much again and not by all.
    /// A far replica may be further behind, by what its distance and the `WindowBudget` allow.
    private func updatePause() {
        guard !isEnded else { return }
        // Nothing of a stripe is sent before it is full.
        let window = loop.uploads.window + (destination.layout?.stripe ?? 0)
        let growth = borrowForFarReplicas()
        var (within, isOneBehind) = (0, false)
        for replica in replicas where !replica.failed {
            let lag = backlog(of: replica) - min(growth, self.growth(of: replica))
            if lag < window { within += 1 }
            if lag >= window + window / 2 { isOneBehind = true }
        }
        if isOneBehind, within >= destination.quorum, !isWhole, let index = slowReplica(behindBy: window + window / 2) {
            return fail(index, StorageFailure(.busy, "its disk is slow"))
        }
        let lacksQuorum = within < destination.quorum && received >= Int64(window)
        let shouldPause = lacksQuorum || isOneBehind || received - hashed >= Int64(window)
        guard shouldPause != isPaused else { return }
        isPaused = shouldPause
        if !shouldPause {
            stallWatch?.cancel()
            stallWatch = nil
        } else if stallWatch == nil, !isWhole {
            watchStalls()
        }
        onPause?(shouldPause)
    }

    private func slowReplica(behindBy bytes: Int) -> Int? {
        replicas.indices.first { index in
            let replica = replicas[index]
            return !replica.failed && backlog(of: replica) - min(loan?.bytes ?? 0, growth(of: replica)) >= bytes
                && loop.cluster.isSlow(devices[index])
        }
    }

    /// Bytes of the body that a replica has not taken.
    private func backlog(of replica: Replica) -> Int {
        Int(received - replica.acknowledged * Int64(destination.layout?.scheme.data ?? 1))
    }

    /// By how much a replica's window may grow. A thin link gets little more than it delivers in a second, because the
    /// connection's other calls wait behind those bytes.
    private func growth(of replica: Replica) -> Int {
        guard replica.distance.isFar else { return 0 }
        let seconds = max(1, Double((loop.eventLoop.now - began).nanoseconds) / 1e9)
        let delivered = Int(Double(replica.acknowledged * Int64(destination.layout?.scheme.data ?? 1)) / seconds)
        return min(replica.distance.growth(ofWindow: loop.uploads.window), 3 * loop.uploads.window + delivered)
    }

    /// Returns the bytes by which the window is wider. It takes no more than is on its way, so a slow client takes little.
    private func borrowForFarReplicas() -> Int {
        var wanted = 0
        for replica in replicas where !replica.failed {
            wanted = max(wanted, min(backlog(of: replica), self.growth(of: replica)))
        }
        if loan == nil, wanted > 0 { loan = WindowBudget.Loan(from: loop.windowBudget) }
        loan?.resize(to: wanted)
        return loan?.bytes ?? 0
    }

    private func watchStalls() {
        let before = replicas.map(\.acknowledged)
        stallWatch = loop.eventLoop.assumeIsolated().scheduleTask(in: loop.limits.uploadStall) { [weak self] in
            guard let self, !self.isEnded else { return }
            self.stallWatch = nil
            self.giveUpStalled(since: before)
            if self.isPaused, !self.isWhole, !self.isEnded { self.watchStalls() }
        }
    }

    /// Without a majority that has all there is, nobody waits for one replica alone: the deadlines decide then.
    private func giveUpStalled(since before: [Int64]) {
        let whole = replicas.count { !$0.failed && $0.acknowledged == sent }
        guard isPaused, whole >= destination.quorum else { return }
        for index in replicas.indices
        where !isEnded && !replicas[index].failed && replicas[index].acknowledged < sent
            && replicas[index].acknowledged == before[index]
        {
            fail(index, StorageFailure(.busy, "it holds up the other replicas"))
        }
    }
}

extension StorageFailure {
    static let fullAndSlow = StorageFailure(.busy, "one replica is full, and another was slow")

    fileprivate init(unexpected reply: StorageReply) {
        if case .failed(let failure) = reply { self = failure } else { self.init(.malformed, "unexpected reply") }
    }
}
