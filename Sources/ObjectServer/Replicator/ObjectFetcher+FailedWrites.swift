import DeviceLog
import NIOCore
import Ring
import StorageWire

private let screenTimeout = TimeAmount.seconds(2)
private let heldBack = StorageFailure(.busy, "only a minority has this version, and a snapshot may lack it")

/// Keeps a failed write out of the snapshots that were taken without it (decision 115).
extension ObjectFetcher {
    /// A version that a device is about to take from another one.
    struct Offer: Sendable {
        let key: ObjectKey
        let source: UInt16
        let order: HeldObject.Order
        /// `nil` for a deletion.
        let head: ByteBuffer?

        init(_ object: ObjectReply, of key: ObjectKey, from source: UInt16) {
            (self.key, self.source, head) = (key, source, object.head)
            order = HeldObject.Order(body: object.dataTimestamp, timestamp: object.timestamp)
        }

        init(_ deletion: Deletion, from source: UInt16) {
            (key, self.source, head) = (deletion.key, source, nil)
            order = HeldObject.Order(body: deletion.timestamp, timestamp: deletion.timestamp)
        }
    }

    /// Refuses a version that a majority is known to lack, if it is a deletion or belongs to a closed epoch. Where that
    /// cannot be told, it may have been acknowledged, and so it passes.
    ///
    /// - Parameter then: called at once if the container has no fence.
    func screen(_ offer: Offer, on device: UInt16, _ log: DeviceLog, then: @escaping (StorageFailure?) -> Void) {
        let key = offer.key
        guard !log.fences.isEmpty, !isEventual(key.policy), log.standing(of: key) == .full else { return then(nil) }
        let head = offer.head.flatMap { try? ObjectHead(decoding: $0) }
        guard offer.head == nil || head.flatMap({ fence(against: offer, $0, device, log) }) != nil,
            // A handoff has only writes that count.
            let primaries = rings()[key.policy]?.primaries(of: key.hash).deviceIDs, primaries.contains(offer.source)
        else { return then(nil) }
        // One that is out of sync responds with what it should have.
        let asked = primaries.filter { $0 != offer.source }.map {
            server.ask($0, key, .version, within: screenTimeout, on: eventLoop)
        }
        EventLoopFuture.whenAllSucceed(asked, on: eventLoop).assumeIsolated().whenSuccess { [self] replies in
            let older = replies.compactMap(\.self).filter { $0.order < offer.order }
            let newer = replies.compactMap(\.self).filter { offer.order < $0.order }.max { $0.order < $1.order }
            guard older.contains(where: { $0.device == device }) else { return then(nil) }
            guard Quorum(replicas: primaries.count).isMajority(older.count) else {
                guard let newer, newer.object != nil else { return then(nil) }
                return prefer(newer, to: offer, on: device, log, then: then)
            }
            findHead(head, of: key, among: older, server, eventLoop).assumeIsolated().whenSuccess { [self] head in
                guard let head, let fence = fence(against: offer, head, device, log) else { return then(nil) }
                if newer == nil {
                    let address = ObjectAddress(device: offer.source, policy: key.policy, hash: key.hash)
                    server.fenceHooks?.adopt(head, address, fence)
                }
                then(heldBack)
            }
        }
    }

    /// A replica with a newer version may have acknowledged the offer before. If that version is of the present epoch,
    /// its writer has kept what snapshots see, and it is fetched instead.
    private func prefer(
        _ newer: HeldObject, to offer: Offer, on device: UInt16, _ log: DeviceLog,
        then: @escaping (StorageFailure?) -> Void
    ) {
        findHead(nil, of: offer.key, among: [newer], server, eventLoop).assumeIsolated().whenSuccess { [self] head in
            guard let head, let (epoch, fence) = epochAndFence(of: head, offer.key, device, log), epoch >= fence
            else { return then(nil) }
            then(heldBack)
            let version = ReplicaVersion(hash: offer.key.hash, timestamp: newer.timestamp, kind: .live)
            // After the fetch of the offer has ended, which this one would otherwise join.
            eventLoop.execute { [self, source = newer.device] in
                _ = fetch(version, policy: offer.key.policy, to: device, from: source, isAwaited: true)
            }
        }
    }

    /// The container's fence, if the version may be from before it.
    private func fence(against offer: Offer, _ head: ObjectHead, _ device: UInt16, _ log: DeviceLog) -> UInt64? {
        epochAndFence(of: head, offer.key, device, log).flatMap { offer.head == nil || $0.0 < $0.1 ? $0.1 : nil }
    }

    /// `nil` if no snapshot can include the record.
    private func epochAndFence(of head: ObjectHead, _ key: ObjectKey, _ device: UInt16, _ log: DeviceLog)
        -> (UInt64, UInt64)?
    {
        guard let container = rowTarget(head, key.policy, device)?.container,
            case let fence = log.fences.fence(of: container), fence > 0, let epoch = server.fenceHooks?.epoch(head)
        else { return nil }
        return (epoch, fence)
    }
}

/// A tombstone does not tell its container, but the object that it would end does.
private func findHead(
    _ known: ObjectHead?, of key: ObjectKey, among others: [HeldObject], _ server: ObjectServer,
    _ eventLoop: any EventLoop
) -> EventLoopFuture<ObjectHead?> {
    guard known == nil, let holder = others.first(where: { $0.object != nil }) else {
        return eventLoop.makeSucceededFuture(known)
    }
    return server.ask(holder.device, key, .head, within: screenTimeout, on: eventLoop).map { held in
        held?.object.flatMap { try? ObjectHead(decoding: $0.head) }
    }
}
