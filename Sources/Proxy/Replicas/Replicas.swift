import Daemon
package import NIOCore
package import StorageWire

/// Reads, writes, reserves and lists on the replicas. It knows names, bytes and timestamps, and not what they mean.
///
/// Nothing else fans out, so the state machines and their callbacks end here. A body is written by `ObjectUpload`.
package struct Replicas {
    let loop: ReplicaLoop

    var shards: ShardReplicas { ShardReplicas(loop: loop) }
    var repair: RecordRepair { RecordRepair(loop: loop) }

    /// The result of replacing a record's head.
    package enum HeadChange: Equatable {
        case stored(Timestamp)
        /// Something is newer than the timestamp that the change had to have.
        case superseded
        /// The record has another body by now, or a minority has, so it has to be read again.
        case bodyChanged
    }

    /// Finds the newest record that a majority vouches for. The read holds the replicas' calls until it is released.
    ///
    /// - Parameters:
    ///   - newest: whether all replicas are asked.
    ///   - surveys: see `ObjectRead.init`.
    func read(
        _ target: ObjectTarget, _ wanted: ReadObject.Wanted, newest: Bool = false, surveys: Bool = false,
        whileConnected client: (any ConnectedClient)? = nil
    ) async throws(OperationError) -> ObjectRead {
        try client?.checkConnected()
        let waiter = Waiter<StorageFailure?>(loop.executor, nil)
        let read = ObjectRead(loop, target: target, wanted: wanted, newest: newest, surveys: surveys) { outcome in
            if case .unavailable(let failure) = outcome { waiter.finish(failure) } else { waiter.finish(nil) }
        }
        client?.add(waiter)
        read.start()
        if !waiter.isOver { await withUnsafeContinuation { waiter.continuation = $0 } }
        client?.remove(waiter)
        if client?.isGone != true, waiter.value == nil { return read }
        read.end()
        try client?.checkConnected()
        throw waiter.value.map { OperationError($0) } ?? .disconnected
    }

    /// Reserves a record on a majority for one write. The caller has to release the reservation.
    ///
    /// - Parameters:
    ///   - predecessor: a write that this one must follow directly, in the same tick. It fails with `busy` otherwise.
    ///   - condition: for a conditional write, which queues behind its rivals.
    func reserve(
        _ target: ObjectTarget, after predecessor: Timestamp? = nil, condition: ((ObjectReply?) -> Bool)? = nil,
        needsAllReplicas: Bool = false
    ) async throws(OperationError) -> Reservation {
        let waiter = Waiter<ObjectReservation.Outcome?>(loop.executor, nil)
        let machine = ObjectReservation(
            loop, target: target, after: predecessor, condition: condition, needsAllReplicas: needsAllReplicas
        ) { waiter.finish($0) }
        machine.start()
        while true {
            switch waiter.value {
            case .held(let held)?: return Reservation(machine: machine, held: held)
            case .unavailable(let failure)?:
                machine.release()
                throw OperationError(failure)
            case nil: await withUnsafeContinuation { waiter.continuation = $0 }
            }
        }
    }

    /// Leaves a tombstone, and removes the record's row. Returns `nil` if something newer stands against it.
    ///
    /// - Parameter timestamp: of the tombstone. Without it or a reservation, it is above everything that is there.
    @discardableResult
    func delete(_ target: ObjectTarget, at timestamp: Timestamp? = nil, under reservation: Reservation? = nil)
        async throws(OperationError) -> Timestamp?
    {
        let target = target.routed(by: loop)
        let leftOut = reservation?.held.leftOut(of: target) ?? []
        reservation?.machine.isWritten = true
        let result = await loop.executor.wait { then in
            ReplicatedRequest.run(
                loop, devices: target.primaries, shape: target.writeShape(at: timestamp, under: reservation?.held),
                handoff: { leftOut.contains($0) ? target.primaries[$0] : target.handoff(index: $0) },
                row: { target.putRow($0, nil, $1) },
                make: { index, device, timestamp in
                    let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
                    return .deleteObject(
                        DeleteObject(
                            address: address, timestamp: timestamp, row: target.row(index), name: target.object,
                            stamp: target.stamp))
                },
                completion: then)
        }
        return try result.timestamp()
    }

    /// Replaces the head of a record whose body was written at `base`. Unlike a body or a tombstone, a new head does
    /// not end a reservation.
    func replaceHead(
        of target: ObjectTarget, with head: ObjectHead, base: Timestamp, at timestamp: Timestamp?,
        under reservation: Reservation? = nil
    ) async throws(OperationError) -> HeadChange {
        let target = target.routed(by: loop)
        let leftOut = reservation?.held.leftOut(of: target) ?? []
        let encoded = head.encoded()
        var hasOtherBody = false
        let result = await loop.executor.wait { then in
            ReplicatedRequest.run(
                loop, devices: target.primaries, shape: target.writeShape(at: timestamp, under: reservation?.held),
                handoff: { index in
                    // A handoff has the body only where handoffs count.
                    if leftOut.contains(index) { return target.primaries[index] }
                    return target.isEventual ? target.handoff(index: index) : nil
                },
                row: { target.putRow($0, head, $1) },
                translate: { reply, _ in
                    switch reply {
                    case .baseMismatch, .absent:
                        // The replica is out of date, or has a newer body. The other replies decide which.
                        hasOtherBody = true
                        return .failed(StorageFailure(.busy, "the body is another"))
                    default: return reply
                    }
                },
                make: { index, device, timestamp in
                    let address = ObjectAddress(device: device, policy: target.policy, hash: target.hash)
                    return .updateObject(
                        UpdateObject(
                            address: address, timestamp: timestamp, base: base, row: target.row(index), head: encoded,
                            stamp: target.stamp))
                },
                completion: then)
        }
        if case .unavailable(let failure) = result, failure.reason != .closed, hasOtherBody { return .bodyChanged }
        return try result.timestamp().map { .stored($0) } ?? .superseded
    }

    /// Sends one request to one device. A timeout is a reply too.
    package func ask(_ request: StorageRequest, device: UInt16, timeout: TimeAmount) async -> StorageReply {
        await ask([(request, device)], timeout: timeout)[0]
    }

    /// Sends all requests at once, and returns their replies in the same order.
    package func ask(_ requests: [(StorageRequest, device: UInt16)], timeout: TimeAmount) async -> [StorageReply] {
        guard !requests.isEmpty else { return [] }
        var replies = [StorageReply?](repeating: nil, count: requests.count)
        var missing = requests.count
        var fanOut: FanOut?
        await loop.executor.wait(until: { done in
            fanOut = FanOut(loop) { reply, index in
                replies[index] = reply
                missing -= 1
                if missing == 0 { done() }
            }
            for (index, (request, device)) in requests.enumerated() {
                fanOut?.ask(request, device: device, index: index, timeout: timeout)
            }
        })
        fanOut?.end()
        return replies.compactMap(\.self)
    }
}

/// A majority of a record's replicas that takes no other write, until its holder writes or releases it.
struct Reservation {
    let machine: ObjectReservation
    let held: ObjectReservation.Held

    func release() { machine.release() }
}

extension ReplicatedWrite.Result {
    /// `nil` if the write was refused.
    func timestamp() throws(OperationError) -> Timestamp? {
        switch self {
        case .stored(let timestamp): return timestamp
        case .refused: return nil
        case .unavailable(let failure): throw OperationError(failure)
        }
    }
}
