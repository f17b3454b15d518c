import NIOCore
package import StorageWire

/// A write that fits into one message for each replica, with its fan-out and its rounds.
///
/// Keeps itself until it is done. Bound to its event loop.
package final class ReplicatedRequest {
    private let loop: ReplicaLoop
    private let devices: [UInt16]
    private var fanOut: FanOut?
    private var write: ReplicatedWrite?

    private init(_ loop: ReplicaLoop, devices: [UInt16]) {
        self.loop = loop
        self.devices = devices
    }

    /// - Parameters:
    ///   - devices: the primaries.
    ///   - handoff: the handoff of that number, if there is one.
    ///   - translate: lets the caller see each reply and say what it means for the quorum.
    ///   - row: the row that the primary of that index would write at this time, for when it can't.
    ///   - make: the message for the replica of this index on this device.
    package static func run(
        _ loop: ReplicaLoop, devices: [UInt16], shape: ReplicatedWrite.Shape,
        handoff: @escaping (Int) -> UInt16? = { _ in nil }, row: ((Int, Timestamp) -> PutRow?)? = nil,
        translate: @escaping (StorageReply, Int) -> StorageReply = { reply, _ in reply },
        make: @escaping (Int, UInt16, Timestamp) -> StorageRequest,
        completion: @escaping (ReplicatedWrite.Result) -> Void
    ) {
        let request = ReplicatedRequest(loop, devices: devices)
        let places = WritePlaces(primaries: devices.count)
        let fanOut = FanOut(loop) { reply, place in
            switch places.role(of: place) {
            case .primary(let index): request.write?.receive(translate(reply, index), from: index)
            case .handoff(let index): request.write?.receiveHandoff(translate(reply, index), from: index)
            case .row(let index): request.write?.receiveRow(reply, from: index)
            }
        }
        let timeout = loop.limits.writeTimeout
        request.fanOut = fanOut
        let write = ReplicatedWrite(
            loop, shape: shape,
            send: { index, timestamp in
                let device = devices[index]
                fanOut.ask(make(index, device, timestamp), device: device, index: index, timeout: timeout)
            },
            sendToHandoff: { index, number, timestamp in
                guard let device = handoff(number) else { return false }
                var message = make(index, device, timestamp)
                if !shape.isEventual { message = message.withoutStamp }
                // A primary that was left out of a reservation is its own handoff, and nobody else writes its row.
                fanOut.ask(
                    device == devices[index] ? message : message.withoutRow, device: device,
                    index: places.handoff(index), timeout: timeout)
                return true
            },
            sendRow: row.map { row in
                { index, timestamp in
                    guard let row = row(index, timestamp) else {
                        request.write?.receiveRow(.failed(StorageFailure(.noDevice)), from: index)
                        return
                    }
                    fanOut.ask(.putRow(row), device: row.table.device, index: places.row(index), timeout: timeout)
                }
            },
            completion: { result in
                request.finish()
                completion(result)
            })
        request.write = write
        write.start()
    }

    /// Calls that still wait for a third replica go on without us; the references that kept this alive are let go.
    private func finish() {
        fanOut?.detach()
        fanOut = nil
        write = nil
    }
}

/// Which place of a write's fan-out is whose.
struct WritePlaces {
    enum Role { case primary(Int), handoff(Int), row(Int) }

    let primaries: Int

    func handoff(_ index: Int) -> Int { primaries + index }
    func row(_ index: Int) -> Int { 2 * primaries + index }

    func role(of place: Int) -> Role {
        if place < primaries { return .primary(place) }
        return place < 2 * primaries ? .handoff(place - primaries) : .row(place - 2 * primaries)
    }
}

extension StorageRequest {
    /// The same for a write that counts already, and so belongs to any snapshot that has closed its epoch since.
    fileprivate var withoutStamp: StorageRequest {
        switch self {
        case .deleteObject(var delete):
            delete.stamp = nil
            return .deleteObject(delete)
        case .updateObject(var update):
            update.stamp = nil
            return .updateObject(update)
        default: return self
        }
    }

    /// The same for a handoff, which leaves the listing alone.
    var withoutRow: StorageRequest {
        switch self {
        case .putObject(var put):
            put.row = nil
            return .putObject(put)
        case .deleteObject(var delete):
            delete.row = nil
            return .deleteObject(delete)
        case .updateObject(var update):
            update.row = nil
            return .updateObject(update)
        case .openUpload, .chunk, .commitUpload, .readObject, .readBody, .putRow, .updateTable, .deleteTable,
            .readRange, .linkObject,
            .deleteAccount,
            .readTable, .listTable, .status, .workers, .setWorker, .verifyObject, .replication,
            .prepareMap, .acceptMap, .learnMap, .readMap, .readMapPart, .changeMap, .program, .users, .reserveObject, .restoreTable,
            .identity, .nodeCall, .savings, .clock:
            return self
        }
    }
}
