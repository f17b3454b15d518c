import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// The fragments of one upload, from their commit until the object's record is written. A body in another storage policy
/// than its record's is written in the same way, as a link, whether that has fragments or replicas.
///
/// Fragments become durable first and are never changed, so a record always refers to a complete body, and a write that
/// fails leaves the previous body untouched. Bound to its event loop.
final class FragmentWrite {
    private let loop: ReplicaLoop
    /// Of the fragments or the link.
    private let place: ObjectTarget
    private let object: PathHash
    /// Set if the record is in another storage policy.
    private let link: BodyLink?
    /// `nil` for the replicas of a link.
    private let layout: StripeLayout?
    private let space: UInt8
    private let quorum: Int
    private var size: Int64 = 0
    private var head = ByteBuffer()
    /// By fragment index; set by `commit`.
    private var devices: [UInt16] = []
    private var stored: Set<Int> = []
    private var replied: Set<Int> = []
    private var lastFailure = StorageFailure(.unreachable)
    private var completion: ((StorageFailure?) -> Void)?
    private var lingering: Scheduled<Void>?
    private var recordDeadline = NIODeadline.distantFuture
    private var mayBeReferenced = false

    /// How long slower devices are awaited after the quorum, unless they are far: each fragment adds a failure that the body survives.
    private static let linger = TimeAmount.milliseconds(500)

    /// `nil` if the body belongs in the replicas of its record.
    init?(_ loop: ReplicaLoop, for target: ObjectTarget, in policy: UInt8) {
        guard policy != target.policy || target.fragments != nil else { return nil }
        self.loop = loop
        object = target.hash
        let nonce = loop.timestamps.next()
        if policy == target.policy {
            let id = FragmentedBody.id(of: target.hash, nonce: nonce)
            place = target.link(PathHash(high: target.hash.high, low: id), in: policy)
            link = nil
        } else {
            place = target.link(
                BodyLink(owner: target.hash, origin: 0).hash(beside: target.hash, nonce: nonce), in: policy)
            link = BodyLink(owner: target.hash, ownerPolicy: target.policy, origin: place.hash.low)
        }
        let scheme = place.fragments?.scheme
        layout = scheme.map { StripeLayout($0, preferredUnit: loop.limits.stripeUnit) }
        space = scheme == nil ? policy : Fragment.space(of: policy)
        quorum = scheme?.writeQuorum ?? Quorum(replicas: place.primaries.count).majority
    }

    var isLink: Bool { link != nil }

    /// What the record has in place of the body, once that is committed.
    var reference: ByteBuffer {
        let hash = place.hash
        if link == nil, let layout { return FragmentedBody(id: hash.low, layout: layout, size: size).encoded() }
        return SharedBody([.init(hash: hash, size: size, origin: hash.low, layout: layout)], policy: place.policy)
            .encoded()
    }

    private func dataTimestamp(_ index: Int) -> Timestamp { Fragment.dataTimestamp(index: layout == nil ? 0 : index) }

    /// Where an `UploadStream` sends the fragments.
    var destination: UploadStream.Destination {
        var tried: Set<UInt16> = []
        return UploadStream.Destination(
            space: space, hash: place.hash, devices: place.fragments?.primaries(of: object) ?? place.primaries,
            quorum: quorum, layout: layout,
            handoff: { [placement = place.fragments, object] _, index, devices in
                let device = placement?.handoff(of: object, for: index, among: devices, tried: tried)
                if let device { tried.insert(device) }
                return device
            })
    }

    /// Makes the streamed fragments durable. `completion` gets `nil` once enough of them are.
    func commit(_ stream: UploadStream, size: Int64, completion: @escaping (StorageFailure?) -> Void) {
        self.size = size
        self.completion = completion
        let length = layout?.fragmentLength(ofBody: size) ?? size
        head = link?.head(length: length) ?? Fragment.head(object: object, length: length)
        devices = stream.devices
        recordDeadline = loop.eventLoop.now + loop.limits.recordWindow
        for index in devices.indices where self.completion != nil {
            let timestamp = dataTimestamp(index)
            stream.commit(CommitUpload(timestamp: timestamp, condition: .none, row: nil, head: head), index: index)
        }
    }

    /// Takes a device's reply to the commit.
    func receive(_ reply: StorageReply, from index: Int) {
        replied.insert(index)
        switch reply {
        case .stored: stored.insert(index)
        case .failed(let failure): lastFailure = failure
        default: break
        }
        guard completion != nil else { return }
        let outstanding = devices.count - replied.count
        if stored.count + outstanding < quorum { return finishCommit(lastFailure) }
        let isDone = loop.cluster.hasNearQuorum(quorum, of: devices) {
            stored.contains($0) ? .replied : replied.contains($0) ? .failed : .awaited
        }
        if isDone { return finishCommit(nil) }
        guard stored.count >= quorum, lingering == nil else { return }
        lingering = loop.eventLoop.assumeIsolated().scheduleTask(in: Self.linger) { [self] in finishCommit(nil) }
    }

    private func finishCommit(_ failure: StorageFailure?) {
        lingering?.cancel()
        let completion = completion
        self.completion = nil
        completion?(failure)
    }

    /// Must be called before each message that carries the record. Returns `false` when it is too late to send one,
    /// because devices delete fragments that no record has referred to for long.
    func willSendRecord() -> Bool {
        guard loop.eventLoop.now < recordDeadline else { return false }
        mayBeReferenced = true
        return true
    }

    /// Tells the devices that the record was stored and is not sent again. They can then free the fragments as soon as
    /// the object is replaced.
    func confirm(recordedAt timestamp: Timestamp) { confirm(stored.sorted(), recordedAt: timestamp) }

    /// The same for some of the devices, such as one that has stored its fragment only after the record.
    func confirm(_ indexes: [Int], recordedAt timestamp: Timestamp) {
        send(to: indexes) { index, address in
            let base = dataTimestamp(index)
            return .updateObject(UpdateObject(address: address, timestamp: timestamp, base: base, row: nil, head: head))
        }
    }

    /// Ends the write. If no record was sent, the fragments are deleted.
    func end() {
        completion = nil
        lingering?.cancel()
        guard !mayBeReferenced, !devices.isEmpty else { return }
        let timestamp = loop.timestamps.next()
        send(to: Array(devices.indices)) { _, address in
            .deleteObject(DeleteObject(address: address, timestamp: timestamp, row: nil, name: []))
        }
    }

    /// Nobody waits for the replies: the replicator makes up for lost messages.
    private func send(to indexes: [Int], _ request: (Int, ObjectAddress) -> StorageRequest) {
        let fanOut = FanOut(loop) { _, _ in }
        for index in indexes {
            let address = ObjectAddress(device: devices[index], policy: space, hash: place.hash)
            fanOut.ask(request(index, address), device: address.device, index: index, timeout: loop.limits.writeTimeout)
        }
        fanOut.detach()
    }
}
