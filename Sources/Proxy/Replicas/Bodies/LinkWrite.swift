import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// A stored body that a copy can share.
package struct BodySource {
    let policy: UInt8
    let extent: SharedBody.Extent
    /// When its replicas got it, if they may have another one by now.
    var base = Timestamp.never
}

/// The links of one copy, from their creation until its record is written. Bound to its event loop.
///
/// They follow the rules of fragments: durable before the record, never changed, and confirmed afterwards.
final class LinkWrite {
    private struct Link {
        let source: BodySource
        let space: UInt8
        let hash: PathHash
        let head: ByteBuffer
        let devices: [UInt16]
        let quorum: Int
        var stored: [Int] = []

        func address(_ index: Int) -> ObjectAddress { ObjectAddress(device: devices[index], policy: space, hash: hash) }

        /// Of its body on the device at `index`.
        func timestamp(_ index: Int) -> Timestamp {
            Fragment.dataTimestamp(index: source.extent.layout == nil ? 0 : index)
        }
    }

    let body: SharedBody
    private let loop: ReplicaLoop
    private var links: [Link]
    private let recordDeadline: NIODeadline
    private var mayBeReferenced = false
    private var isEnded = false
    private var recordTime: Timestamp?

    /// How long slower devices are awaited after the quorum, unless they are far. One that misses its link fetches it later.
    private static let linger = TimeAmount.milliseconds(200)

    /// `nil` if the object cannot share these bodies.
    init?(_ loop: ReplicaLoop, _ sources: [BodySource], for target: ObjectTarget) {
        let policy = target.bodyPolicy
        let isApart = policy != target.policy
        guard target.mayShareBodies, sources.allSatisfy({ $0.policy == policy }),
            SharedBody(sources.map(\.extent), policy: isApart ? policy : nil).isValid
        else { return nil }
        self.loop = loop
        recordDeadline = loop.eventLoop.now + loop.limits.recordWindow
        links = sources.map { source in
            let extent = source.extent
            let link = BodyLink(owner: target.hash, ownerPolicy: isApart ? target.policy : nil, origin: extent.origin)
            let hash = link.hash(beside: extent.hash, nonce: loop.timestamps.next())
            let place = target.link(hash, in: policy)
            guard let layout = extent.layout else {
                let devices = place.primaries
                return Link(
                    source: source, space: policy, hash: hash, head: link.head(length: extent.size),
                    devices: devices, quorum: Quorum(replicas: devices.count).majority)
            }
            return Link(
                source: source, space: Fragment.space(of: policy), hash: hash,
                head: link.head(length: layout.fragmentLength(ofBody: extent.size)),
                devices: place.fragments?.primaries(of: hash) ?? [], quorum: layout.scheme.writeQuorum)
        }
        body = SharedBody(
            links.map { link in
                var extent = link.source.extent
                extent.hash = link.hash
                return extent
            }, policy: isApart ? policy : nil)
    }

    /// Returns whether every link is durable on enough devices.
    func create() async -> Bool {
        let error = await loop.executor.firstError(links.count, width: 16) { [self] number in
            let failure: StorageFailure? = await loop.executor.wait { make(number, then: $0) }
            try failure.check()
        }
        return error == nil
    }

    private func make(_ number: Int, then: @escaping (StorageFailure?) -> Void) {
        let link = links[number]
        let refusal = StorageFailure(.refused, "too few devices have made the link")
        guard !isEnded, link.devices.count >= link.quorum else { return then(refusal) }
        var (awaited, fanOut, lingering) = (Set(link.devices.indices), FanOut?.none, Scheduled<Void>?.none)
        func finish(_ failure: StorageFailure?) {
            guard let asked = fanOut.take() else { return }
            asked.detach { [self] reply, index in if case .stored = reply { storedLate(number, on: index) } }
            lingering.take()?.cancel()
            if isEnded { remove(links[number]) }
            then(failure)
        }
        let asked = FanOut(loop) { [self] reply, index in
            awaited.remove(index)
            if case .stored = reply { links[number].stored.append(index) }
            let stored = links[number].stored.count
            guard stored + awaited.count >= link.quorum else { return finish(refusal) }
            let isDone = loop.cluster.hasNearQuorum(link.quorum, of: link.devices) {
                links[number].stored.contains($0) ? .replied : awaited.contains($0) ? .awaited : .failed
            }
            if isDone { return finish(nil) }
            guard stored == link.quorum, lingering == nil else { return }
            lingering = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.linger) { finish(nil) }
        }
        fanOut = asked
        for index in link.devices.indices where fanOut != nil {
            let message = LinkObject(
                address: link.address(index), timestamp: link.timestamp(index), source: link.source.extent.hash.low,
                base: link.source.extent.layout == nil ? link.source.base : link.timestamp(index), head: link.head)
            asked.ask(.linkObject(message), device: link.devices[index], index: index, timeout: loop.limits.readTimeout)
        }
    }

    /// A device that was not waited for has made its link, which is then confirmed or deleted like the others.
    private func storedLate(_ number: Int, on index: Int) {
        links[number].stored.append(index)
        var late = links[number]
        late.stored = [index]
        if let recordTime { confirm(late, recordedAt: recordTime) } else if isEnded { remove(late) }
    }

    /// See `FragmentWrite.willSendRecord`.
    func willSendRecord() -> Bool {
        guard loop.eventLoop.now < recordDeadline else { return false }
        mayBeReferenced = true
        return true
    }

    /// See `FragmentWrite.confirm`.
    func confirm(recordedAt timestamp: Timestamp) {
        recordTime = timestamp
        for link in links { confirm(link, recordedAt: timestamp) }
    }

    private func confirm(_ link: Link, recordedAt timestamp: Timestamp) {
        send(link) {
            .updateObject(
                UpdateObject(
                    address: link.address($0), timestamp: timestamp, base: link.timestamp($0), row: nil, head: link.head
                ))
        }
    }

    /// Ends the write. If no record was sent, the links are deleted.
    func end() {
        isEnded = true
        for link in links { remove(link) }
    }

    private func remove(_ link: Link) {
        guard !mayBeReferenced, !link.stored.isEmpty else { return }
        let timestamp = loop.timestamps.next()
        send(link) { .deleteObject(DeleteObject(address: link.address($0), timestamp: timestamp, row: nil, name: [])) }
    }

    /// Nobody waits for the replies: the replicator makes up for lost messages.
    private func send(_ link: Link, _ request: (Int) -> StorageRequest) {
        let fanOut = FanOut(loop) { _, _ in }
        for index in link.stored {
            fanOut.ask(request(index), device: link.devices[index], index: index, timeout: loop.limits.writeTimeout)
        }
        fanOut.detach()
    }
}
