import ErasureCoding
import NIOCore
import Ring
import StorageWire

/// The fragments of one upload, from their commit until the object's record is written.
///
/// Fragments become durable first and are never changed, so a record always refers to a complete body, and a write that
/// fails leaves the previous body untouched. Bound to its event loop.
final class FragmentWrite {
    private(set) var body: FragmentedBody
    private let loop: ReplicaLoop
    private let placement: FragmentPlacement
    private let object: PathHash
    private let space: UInt8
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

    init(_ loop: ReplicaLoop, target: ObjectTarget, placement: FragmentPlacement) {
        self.loop = loop
        self.placement = placement
        object = target.hash
        space = Fragment.space(of: target.policy)
        let layout = StripeLayout(placement.scheme, preferredUnit: loop.limits.stripeUnit)
        body = FragmentedBody(object: object, nonce: loop.timestamps.next(), layout: layout)
    }

    /// Where an `UploadStream` sends the fragments.
    var destination: UploadStream.Destination {
        var tried: Set<UInt16> = []
        return UploadStream.Destination(
            space: space, hash: body.hash(of: object), devices: placement.primaries(of: object),
            quorum: placement.scheme.writeQuorum, layout: body.layout,
            handoff: { [placement, object] _, index, devices in
                let device = placement.handoff(of: object, for: index, among: devices, tried: tried)
                if let device { tried.insert(device) }
                return device
            })
    }

    /// Makes the streamed fragments durable. `completion` gets `nil` once enough of them are.
    func commit(_ stream: UploadStream, size: Int64, completion: @escaping (StorageFailure?) -> Void) {
        body.size = size
        self.completion = completion
        head = Fragment.head(object: object, length: body.layout.fragmentLength(ofBody: size))
        devices = stream.devices
        recordDeadline = loop.eventLoop.now + loop.limits.recordWindow
        for index in devices.indices where self.completion != nil {
            let timestamp = Fragment.dataTimestamp(index: index)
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
        let quorum = placement.scheme.writeQuorum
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
            let base = Fragment.dataTimestamp(index: index)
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
            let address = ObjectAddress(device: devices[index], policy: space, hash: body.hash(of: object))
            fanOut.ask(request(index, address), device: address.device, index: index, timeout: loop.limits.writeTimeout)
        }
        fanOut.detach()
    }
}
