import NIOCore
package import StorageWire

/// Writes to an object other than its body.
package enum ObjectChanges {
    package enum Outcome {
        case stored(Timestamp)
        /// No such object (any more), or something newer than a write whose time was given.
        case missing
        case unavailable(StorageFailure)
    }

    /// Leaves a tombstone on the object and takes its row from the listing.
    ///
    /// - Parameter timestamp: of the tombstone; what is newer stays. Without it, above everything that is there.
    package static func delete(
        _ loop: ProxyLoop, _ target: ObjectTarget, at timestamp: Timestamp? = nil,
        completion: @escaping (Outcome) -> Void
    ) {
        let target = target.routed(by: loop)
        var shape = target.writeShape
        shape.timestamp = timestamp
        delete(loop, target, shape, leftOut: [], completion: completion)
    }

    /// The same for an object that is reserved for this, as it was found then.
    static func delete(
        _ loop: ProxyLoop, _ target: ObjectTarget, held: ObjectReservation.Held, completion: @escaping (Outcome) -> Void
    ) {
        let target = target.routed(by: loop)
        var shape = target.writeShape
        shape.timestamp = held.timestamp
        shape.reserved = held.replicas
        shape.far = held.far
        delete(loop, target, shape, leftOut: held.leftOut(of: target), completion: completion)
    }

    /// - Parameter leftOut: primaries that hear of it only when it counts.
    private static func delete(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ shape: ReplicatedWrite.Shape, leftOut: Set<Int>,
        completion: @escaping (Outcome) -> Void
    ) {
        var shape = shape
        shape.isEventual = target.isEventual
        ReplicatedRequest.run(
            loop, devices: target.primaries, shape: shape,
            handoff: { leftOut.contains($0) ? target.primaries[$0] : target.handoff(index: $0) },
            row: { target.putRow($0, nil, $1) },
            make: { index, device, timestamp in
                .deleteObject(
                    DeleteObject(
                        address: ObjectAddress(device: device, policy: target.policy, hash: target.hash),
                        timestamp: timestamp, row: target.row(index), name: target.object))
            },
            completion: { completion(outcome($0)) })
    }

    /// Replaces the head of an object, made by `change` from the present one; read again when another write came between.
    ///
    /// - Parameter timestamp: of the change; what is newer stays. Without it, above everything that is there.
    package static func update(
        _ loop: ProxyLoop, _ target: ObjectTarget, at timestamp: Timestamp? = nil, attempt: Int = 0,
        change: @escaping (ObjectReply) -> ObjectHead?, completion: @escaping (Outcome) -> Void
    ) {
        let keeper = Keeper()
        /// Either a newer body or a deletion came between, or a put that was cut off left the body with a minority.
        func repair() {
            guard attempt + 1 < loop.limits.maximumWriteRounds else {
                return completion(.unavailable(StorageFailure(.busy, "newer writes kept arriving")))
            }
            ObjectRepair.run(loop, target) { outcome in
                switch outcome {
                case .found:
                    update(
                        loop, target, at: timestamp, attempt: attempt + 1, change: change, completion: completion)
                case .missing: completion(.missing)
                case .unavailable(let failure): completion(.unavailable(failure))
                }
            }
        }
        // The first answer, which is enough where consistency is eventual, had a body that others no longer have.
        let read = ObjectRead(loop, target: target, wanted: .head, newest: attempt > 0) { found in
            keeper.read?.end()
            keeper.read = nil
            switch found {
            // An earlier attempt may have left metadata somewhere, and its row.
            case .notFound: if attempt > 0 { repair() } else { completion(.missing) }
            case .unavailable(let failure): completion(.unavailable(failure))
            case .found where timestamp == nil && !target.isEventual && target.mayBeVersion:
                updateReserved(loop, target, change: change) { outcome in
                    if let outcome { completion(outcome) } else { repair() }
                }
            case .found(let reply):
                guard let head = change(reply) else { return completion(.missing) }
                write(loop, target, head, base: reply.dataTimestamp, at: timestamp) { outcome in
                    if let outcome { completion(outcome) } else { repair() }
                }
            }
        }
        keeper.read = read
        read.start()
    }

    /// A version's lock is part of its head, so no change may be based on a head that another has replaced.
    ///
    /// - Parameter completion: gets `nil` if the object has to be read again.
    private static func updateReserved(
        _ loop: ProxyLoop, _ target: ObjectTarget, change: @escaping (ObjectReply) -> ObjectHead?,
        completion: @escaping (Outcome?) -> Void
    ) {
        var reservation: ObjectReservation?
        // Unlike a body or a deletion, new metadata does not end a reservation.
        func end(_ outcome: Outcome?) {
            reservation?.release()
            reservation = nil
            completion(outcome)
        }
        reservation = ObjectReservation(loop, target: target) { outcome in
            switch outcome {
            case .unavailable(let failure): end(.unavailable(failure))
            case .held(let held):
                guard let reply = held.object, !held.isOutranked else { return end(nil) }
                guard let head = change(reply)?.with(VersionRemoval.intentItem, nil) else { return end(.missing) }
                // A replica that has not responded may have the tombstone, which would outrank a new lock.
                guard held.replicas.count == target.primaries.count || !VersionRemoval.isIntended(of: reply) else {
                    return end(.unavailable(StorageFailure(.busy, "a failed deletion of the version may yet take effect")))
                }
                write(loop, target, head, base: reply.dataTimestamp, at: held.timestamp, held: held) { outcome in
                    if case .missing? = outcome { end(nil) } else { end(outcome) }
                }
            }
        }
        // A deletion that has failed may be on the far replica alone, and would outrank a new lock.
        reservation?.needsAllReplicas = true
        reservation?.start()
    }

    /// `nil` when the body has changed since it was read.
    static func write(
        _ loop: ProxyLoop, _ target: ObjectTarget, _ head: ObjectHead, base: Timestamp, at timestamp: Timestamp?,
        held: ObjectReservation.Held? = nil, completion: @escaping (Outcome?) -> Void
    ) {
        let leftOut = held?.leftOut(of: target) ?? []
        var baseChanged = false
        let encoded = head.encoded()
        let target = target.routed(by: loop)
        var shape = target.writeShape
        shape.timestamp = timestamp
        shape.reserved = held?.replicas
        shape.far = held?.far
        shape.isEventual = target.isEventual
        ReplicatedRequest.run(
            loop, devices: target.primaries, shape: shape,
            // Only those that count can be of use: the others lack the body.
            handoff: { index in
                if leftOut.contains(index) { return target.primaries[index] }
                return target.isEventual ? target.handoff(index: index) : nil
            },
            row: { target.putRow($0, head, $1) },
            translate: { reply, _ in
                switch reply {
                case .baseMismatch, .absent:
                    // A replica that is behind, or a newer body: the others tell which.
                    baseChanged = true
                    return .failed(StorageFailure(.busy, "the body is another"))
                default: return reply
                }
            },
            make: { index, device, timestamp in
                .updateObject(
                    UpdateObject(
                        address: ObjectAddress(device: device, policy: target.policy, hash: target.hash),
                        timestamp: timestamp, base: base, row: target.row(index), head: encoded))
            },
            completion: { result in
                if case .unavailable = result, baseChanged { return completion(nil) }
                completion(outcome(result))
            })
    }

    private static func outcome(_ result: ReplicatedWrite.Result) -> Outcome {
        switch result {
        case .stored(let timestamp): .stored(timestamp)
        case .refused: .missing
        case .unavailable(let failure): .unavailable(failure)
        }
    }

    /// Holds the read until its answer has come.
    private final class Keeper { var read: ObjectRead? }
}
