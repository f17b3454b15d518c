package import Daemon
import ErasureCoding
package import NIOCore
import Ring
package import StorageWire

/// Finds the newest version of an object that a majority of its replicas vouches for, and then its bytes.
///
/// When the replicas that were asked are slower than usual, another one is asked too. Bound to its event loop. A small body comes with the answer; a
/// larger one is pulled with `pull`.
package final class ObjectRead: DeadlineQueue.Entry {
    package enum Outcome {
        case found(ObjectReply)
        /// Nothing is there; deleted at that time if it ever was.
        case notFound(Timestamp)
        /// No majority can be reached, or none has a sound copy.
        case unavailable(StorageFailure)
    }

    /// What a replica was asked last: for everything, or only for its version.
    private struct Question {
        var isFull = false
        /// The answer when that was everything.
        var reply: ObjectReply?
    }

    private let loop: ReplicaLoop
    package let target: ObjectTarget
    /// The replicas, in the order of `ObjectTarget.holders`. All indices here and in `quorum` refer to it.
    private var devices: [UInt16]
    private let wanted: ReadObject.Wanted
    private var completion: ((Outcome) -> Void)?
    private var fanOut: FanOut?
    private var quorum: ReadQuorum
    private var questions: [Question]
    private var lastFailure = StorageFailure(.unreachable)
    private var source = 0
    private var transfer: BodyTransfer?
    private var begun = NIODeadline.distantFuture
    /// Replicas that were asked at the start.
    private var first = 0
    private let asksAll: Bool
    private let surveys: Bool
    /// Until then it waits for a large body that only a minority has, or for the repair of a damaged replica.
    private var lastChance = NIODeadline.distantFuture
    /// A replica that is writing what counts again, above what would refuse it.
    private var overruling: Int?
    /// From the first time that something else has come between.
    private var retries: RetryWindow?

    /// Gives the bytes of an erasure-coded body.
    private var fragments: FragmentRead?
    /// Gives the bytes of a copy.
    private var shared: SharedRead?
    /// What was found. For a body that is stored apart from its record, `openBody` gives it that body's length.
    private(set) var reply: ObjectReply?
    /// When the object was deleted, if nothing was found and a replica remembers that.
    private(set) var deletion = Timestamp.never

    static let pause = TimeAmount.milliseconds(50)
    private static let patience = TimeAmount.seconds(1)

    /// - Parameters:
    ///   - wanted: `head` or `body`.
    ///   - newest: ask every replica (`X-Newest`), not only a majority.
    ///   - surveys: look for a `minorityHolder` among all replicas, unless one is far or slow.
    package init(
        _ loop: ReplicaLoop, target: ObjectTarget, wanted: ReadObject.Wanted, newest: Bool = false,
        surveys: Bool = false, completion: @escaping (Outcome) -> Void
    ) {
        self.loop = loop
        self.target = target
        self.wanted = wanted
        self.completion = completion
        devices = target.holders
        asksAll = newest
        self.surveys = surveys && !target.primaries.contains { loop.cluster.distance(of: $0).isFar || loop.cluster.isSlow($0) }
        quorum = Self.quorum(target, devices: devices.count, asksAll: newest, surveys: self.surveys)
        questions = Array(repeating: Question(), count: devices.count)
    }

    private static func quorum(_ target: ObjectTarget, devices: Int, asksAll: Bool, surveys: Bool) -> ReadQuorum {
        ReadQuorum(
            replicas: devices, asksAll: asksAll, eventualPrimaries: target.isEventual ? target.primaries.count : nil,
            ignoresMinority: target.containerHistory != nil && !asksAll, surveys: surveys)
    }

    package func start() {
        guard !devices.isEmpty else { return finish(.unavailable(.unknownPolicy)) }
        fanOut = FanOut(loop) { [unowned self] reply, index in receive(reply, from: index) }
        let asked = quorum.begin()
        begun = loop.eventLoop.now
        first = 1 + asked.versions.count
        loop.watch(self, for: loop.objectTimes.patience)
        for index in asked.versions { ask(index, full: false) }
        ask(asked.full, full: true)
    }

    package override func expired() {
        guard completion != nil else { return }
        act(on: quorum.receiveSilence())
        if completion != nil { loop.watch(self, for: loop.objectTimes.patience) }
    }

    /// The device whose answer was found.
    var sourceDevice: UInt16 { devices[source] }

    /// A replica with a newer version that was passed over, because a majority lacks it.
    var minorityHolder: ObjectAddress? { quorum.minorityHolder.map { target.address(ringIndex($0)) } }

    /// Gives up; nothing is heard any more.
    package func end() {
        completion = nil
        fragments?.end()
        fragments = nil
        shared.take()?.end()
        loop.unwatch(self)
        transfer?.cancel()
        transfer = nil
        fanOut?.end()
        fanOut = nil
    }

    deinit {
        fragments?.end()
        shared?.end()
        transfer?.cancel()
        fanOut?.end()
    }

    /// Pulls bytes of a large body in order. `onChunk` is given pieces; `onEnd` whether all came.
    ///
    /// - Parameters:
    ///   - reply: what `found` gave.
    ///   - outlet: where `onChunk` sends its bytes at once. Some may go there directly instead.
    package func pull(
        _ range: Range<Int64>, of reply: ObjectReply, outlet: (any CachedBytesOutlet)? = nil,
        onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        if let fragments { return fragments.pull(range, onChunk: onChunk, onEnd: onEnd) }
        if let shared { return shared.pull(range, outlet: outlet, onChunk: onChunk, onEnd: onEnd) }
        let transfer = BodyTransfer(
            range: range, window: loop.limits.downloadWindow,
            request: { [unowned self] message in
                var message = message
                message.outlet = outlet
                fanOut?.follow(.readBody(message), index: source, timeout: loop.limits.readTimeout)
            },
            switchSource: { [unowned self] in askOther(than: reply.dataTimestamp) }, onChunk: onChunk, onEnd: onEnd)
        transfer.growWindow(on: loop) { [unowned self] in loop.cluster.distance(of: sourceDevice) }
        self.transfer = transfer
        return transfer
    }

    /// The storage policy that has the bytes of what was found.
    var bodyPolicy: UInt8 { reply.flatMap(SharedBody.init(of:))?.policy ?? shared?.body.policy ?? target.policy }

    /// Where the bytes of what was found are stored.
    package func sources(of reply: ObjectReply) -> [BodySource] {
        if let shared { return shared.body.extents.map { BodySource(policy: bodyPolicy, extent: $0) } }
        if let fragments { return [BodySource(policy: target.policy, extent: fragments.extent)] }
        let origin = BodyLink.origin(of: reply.head, at: reply.dataTimestamp.rawValue)
        let extent = SharedBody.Extent(hash: target.hash, size: reply.bodyLength, origin: origin, layout: nil)
        return [BodySource(policy: target.policy, extent: extent, base: reply.dataTimestamp)]
    }

    private func ask(_ index: Int, full: Bool) {
        guard let fanOut else { return }
        questions[index].isFull = full
        let address = ObjectAddress(device: devices[index], policy: target.policy, hash: target.hash)
        // A handoff is asked for what it has, though the partition is not its own.
        fanOut.ask(
            .readObject(
                ReadObject(address: address, wanted: full ? wanted : .version, isOwn: target.isEventual)),
            device: devices[index], index: index, timeout: loop.limits.readTimeout)
    }

    private func receive(_ reply: StorageReply, from index: Int) {
        if completion == nil { return receiveForTransfer(reply, from: index) }
        if let overruling {
            // Of others that answer late nothing is needed any more.
            guard index == overruling else { return }
            self.overruling = nil
            return askAgain()
        }
        if index < first { loop.objectTimes.note(loop.eventLoop.now - begun) }
        switch reply {
        case .object(let object):
            if questions[index].isFull { questions[index].reply = object }
            act(on: quorum.receive(object.version, full: questions[index].isFull, from: index))
        case .tombstone(let timestamp):
            act(on: quorum.receive(.tombstone(timestamp), full: questions[index].isFull, from: index))
        case .absent:
            act(on: quorum.receive(.absent, full: questions[index].isFull, from: index))
        case .failed(.notCopied) where mayTryAgain():
            // The first replica is the one that is asked for the body.
            devices.swapAt(index, devices.count - 1)
            askAgain(after: .zero)
        case .failed(let failure):
            lastFailure = failure
            act(on: quorum.receiveFailure(from: index, isDamaged: failure.reason == .corrupt))
        default:
            act(on: quorum.receiveFailure(from: index))
        }
    }

    private func act(on action: ReadQuorum.Action) {
        switch action {
        case .wait: break
        case .askVersion(let index): ask(index, full: false)
        case .askAll(let index): ask(index, full: true)
        case .notFound(let version):
            guard case .tombstone(let timestamp) = version else { return finish(.notFound(.never)) }
            let stale = quorum.staleReplicas(than: version).filter { $0 < target.primaries.count }
            let holder = quorum.holder(of: version) ?? 0
            repair(stale, .tombstone(timestamp, from: ringIndex(holder)), version) { [self] in finish(.notFound(timestamp)) }
        case .awaitRepair where loop.eventLoop.now < min(lastChance, begun + Self.patience): askAgain()
        case .awaitRepair, .fail: finish(.unavailable(lastFailure))
        case .answer(let index, let stale):
            guard let reply = questions[index].reply else { return finish(.unavailable(lastFailure)) }
            source = index
            // A link never changes and is on a majority before its copy exists, so its replicas differ only in what is
            // of no use to a reader: whether it has been confirmed.
            guard !stale.isEmpty, BodyLink(head: reply.head) == nil else { return finish(.found(reply)) }
            if reply.bodyLength > loop.limits.inlineBody, quorum.lacking(reply.version) > 0, mayWait {
                return askAgain()
            }
            repair(stale, .object(reply, from: ringIndex(index)), reply.version) { [self] in finish(.found(reply)) }
        }
    }

    /// The index in `target.primaries`, by which rows are assigned. A handoff keeps its own.
    private func ringIndex(_ index: Int) -> Int { target.primaries.firstIndex(of: devices[index]) ?? index }

    private var mayWait: Bool { retries == nil && loop.eventLoop.now < lastChance }

    private func mayTryAgain() -> Bool {
        var window = retries ?? RetryWindow(Self.patience, from: loop.eventLoop.now)
        defer { retries = window }
        return window.allowsAnother(at: loop.eventLoop.now)
    }

    /// Large bodies become visible at one replica a moment before the others: better than to copy one is to wait for that.
    private func askAgain(after pause: TimeAmount = ObjectRead.pause) {
        if lastChance == .distantFuture { lastChance = begun + Self.patience }
        loop.unwatch(self)
        fanOut?.end()
        loop.eventLoop.assumeIsolated().scheduleTask(in: pause) { [self] in
            if completion != nil { restart() }
        }
    }

    private func restart() {
        quorum = Self.quorum(target, devices: devices.count, asksAll: asksAll, surveys: surveys)
        questions = Array(repeating: Question(), count: devices.count)
        start()
    }

    private func repair(
        _ stale: [Int], _ newest: ReadRepair.Newest, _ version: ReadQuorum.Version, then: @escaping () -> Void
    ) {
        guard !stale.isEmpty else { return then() }
        let needed = quorum.lacking(version)
        if needed > 0 || isListedAgain(version), let void = quorum.holderOfVoid(above: version) {
            if overrule(void, by: version) { return }
            guard needed == 0 else { return finish(.unavailable(Self.isMinority)) }
        }
        ReadRepair(loop: loop, target: target, newest: newest).run(stale.map { ringIndex($0) }, needed: needed) { [self] outcome in
            guard completion != nil else { return }
            switch outcome {
            case .done: then()
            case .refused: if mayTryAgain() { askAgain() } else { finish(.unavailable(Self.isMinority)) }
            case .failed: finish(.unavailable(Self.isMinority))
            }
        }
    }

    private static let isMinority = StorageFailure(
        .unreachable, "the newest version can't be brought to a majority of the replicas")

    /// Listings go by times alone: what is void, and later than the deletion, has the name listed again. Who asks all replicas mends that too.
    private func isListedAgain(_ version: ReadQuorum.Version) -> Bool {
        if case .tombstone = version { asksAll && !target.isEventual } else { false }
    }

    /// Has a replica that holds the newest version meet the one that would refuse it: it writes it again above that (`ObjectFetcher.overrule`). `false` when there
    /// is no time left for that.
    private func overrule(_ void: Int, by version: ReadQuorum.Version) -> Bool {
        guard mayTryAgain(), let holder = quorum.holder(of: version) else { return false }
        overruling = holder
        // What it was asked before may still be open, for the bytes of a large body.
        fanOut?.end(index: holder)
        let fetch = FetchObjects(
            device: devices[holder], source: devices[void], policy: target.policy, hashes: [target.hash])
        fanOut?.ask(
            .replication(.fetch(fetch)), device: devices[holder], index: holder, timeout: loop.limits.readTimeout)
        return true
    }

    private func finish(_ outcome: Outcome) {
        if case .found(let found) = outcome { reply = found }
        if case .notFound(let timestamp) = outcome { deletion = timestamp }
        loop.unwatch(self)
        completion.take()?(outcome)
    }

    // MARK: Bodies apart from their record

    /// A policy that was added again after the restore of an older map may lack its erasure coding.
    static let otherPolicy = StorageFailure(
        .corrupt, "the body has the wrong length; its storage policy may have had erasure coding")

    /// Whether the record holds only a reference to its fragments or to shared bodies.
    var needsOpening: Bool { reply.map { FragmentedBody.isReference($0.body) || SharedBody.isReference($0) } ?? false }

    /// Opens the fragments or the first shared body, so that the body can be pulled as if it were in the record.
    ///
    /// - Returns: `false` if they are gone because the object was replaced, and `mayReadAgain` is set.
    func openBody(mayReadAgain: Bool, whileConnected client: (any ConnectedClient)?) async throws(OperationError) -> Bool {
        guard let record = reply else { return true }
        let size: Int64
        let failure: StorageFailure?
        if FragmentedBody.isReference(record.body), let placement = target.fragments {
            guard let body = FragmentedBody(of: record) else {
                throw OperationError(StorageFailure(.corrupt, "the reference to the fragments is not valid"))
            }
            let read = FragmentRead(loop, target: target, placement: placement, body: body)
            fragments = read
            size = body.size
            failure = try await loop.executor.wait(whileConnected: client) { read.open(completion: $0) }
        } else if FragmentedBody.isReference(record.body), ObjectHead.size(of: record.head) > record.bodyLength {
            throw OperationError(Self.otherPolicy)
        } else if SharedBody.isReference(record) {
            guard let body = SharedBody(of: record) else {
                throw OperationError(StorageFailure(.corrupt, "the reference to the shared body is not valid"))
            }
            let read = SharedRead(loop, target: target, record: record, body: body)
            shared = read
            size = body.size
            failure = try await loop.executor.wait(whileConnected: client) { read.open(0, completion: $0) }
        } else {
            return true
        }
        if let failure {
            guard mayReadAgain, fragments?.sawDeletion ?? shared?.sawDeletion == true else {
                throw OperationError(failure)
            }
            return false
        }
        reply?.bodyLength = size
        reply?.body = nil
        return true
    }

    // MARK: Large bodies

    /// Those that have failed since the last bytes arrived.
    private var triedSources: Set<Int> = []
    /// A source is left once at most because its disk is slow, and does not count as tried then.
    private var hasLeftSlowSource = false
    private var isLeavingSlowSource = false
    private var wantedData = Timestamp.never

    private func receiveForTransfer(_ reply: StorageReply, from index: Int) {
        guard let transfer, index == source else { return }
        switch reply {
        case .body(let bytes):
            triedSources.removeAll()
            transfer.received(bytes)
            leaveSlowSource()
        case .accepted(let count):
            triedSources.removeAll()
            transfer.advance(by: count)
            leaveSlowSource()
        case .object(let object) where object.dataTimestamp == wantedData: transfer.sourceReady()
        default: transfer.sourceFailed()
        }
    }

    private func leaveSlowSource() {
        guard !hasLeftSlowSource, loop.cluster.isSlow(sourceDevice), !devices.allSatisfy(loop.cluster.isSlow) else { return }
        hasLeftSlowSource = true
        isLeavingSlowSource = true
        transfer?.sourceFailed()
        isLeavingSlowSource = false
    }

    /// Goes on with another replica that has the same bytes: a copy that turns out bad in the middle is not the end of the answer.
    private func askOther(than dataTimestamp: Timestamp) -> Bool {
        if !isLeavingSlowSource { triedSources.insert(source) }
        isLeavingSlowSource = false
        wantedData = dataTimestamp
        let untried = devices.indices.filter { !triedSources.contains($0) }
        guard let next = untried.first(where: { !loop.cluster.isSlow(devices[$0]) }) ?? untried.first else { return false }
        fanOut?.end(index: source)
        fanOut?.end(index: next)
        source = next
        ask(next, full: true)
        return true
    }
}

extension StorageFailure {
    /// Of an `ObjectTarget` without devices: this node has yet to hear of the policy, or an older map was restored.
    package static let unknownPolicy = StorageFailure(.noDevice, "the storage policy of the data is not in the cluster map")
}

extension ObjectReply {
    var version: ReadQuorum.Version {
        .live(timestamp, body: dataTimestamp == timestamp ? nil : dataTimestamp)
    }
}
