import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization

extension ObjectServer {
    func reserve(_ reserve: ReserveObject, call: ServerCall) {
        guard let log = device(reserve.address.device, call: call) else { return }
        if let refusal = log.fences.refusal(of: reserve.stamp) { return call.reply(refusal) }
        ReserveCall(server: self, log: log, reserve: reserve, call: call).run()
    }
}

/// The commit of a reserved upload, from its arrival until its reply.
struct ArrivedCommit: Hashable {
    private let device: UInt16
    private let key: ObjectKey
    private let timestamp: Timestamp

    init(_ address: ObjectAddress, _ timestamp: Timestamp) {
        device = address.device
        key = ObjectKey(policy: address.policy, hash: address.hash)
        self.timestamp = timestamp
    }
}

/// A request to make, persist or release a reservation.
private struct ReserveCall {
    let server: ObjectServer
    let log: DeviceLog
    let reserve: ReserveObject
    let call: ServerCall

    /// After so long a conditional write that has not come will not.
    private static let longestReservation = TimeAmount.seconds(3)

    private var key: ObjectKey { ObjectKey(policy: reserve.address.policy, hash: reserve.address.hash) }
    private var timestamp: UInt64 { reserve.timestamp.rawValue }

    func run() {
        if reserve.persists { return persist() }
        if reserve.isHeld { return hold() }
        release()
        call.reply(.accepted(bytes: 0))
    }

    private func release() { server.submit(.release(key, timestamp: timestamp), to: log, on: call.eventLoop) { _ in } }

    /// A write that has come may be waiting for a pausing disk.
    private func giveUp() {
        let commit = ArrivedCommit(reserve.address, reserve.timestamp)
        guard server.arrivedCommits.withLock({ $0.contains(commit) }) else {
            return GivenUpWrite.run(server, log, reserve, on: call.eventLoop)
        }
        call.eventLoop.assumeIsolated().scheduleTask(in: .milliseconds(500), giveUp)
    }

    private func hold() {
        let standing = log.standing(.objects(key.policy), key.hash)
        if standing == .full || NewReplica(server: server, log: log, address: reserve.address, call: call).mayVote {
            return holdOwn()
        }
        // One that is behind has no say of its own. A single replica has, once a read has brought the object.
        guard case .behind(source: _?) = standing,
            server.fetchers.withLock({ $0 })?.rings()[key.policy]?.replicaCount == 1,
            let own = server.nodes.node(ofDevice: reserve.address.device)
        else {
            return call.reply(
                .failed(StorageFailure(.busy, "the device is behind in this partition, or it is not its own")))
        }
        let read = ReadObject(address: reserve.address, wanted: .head)
        own.ask(.readObject(read), within: Self.longestReservation, on: call.eventLoop).assumeIsolated().whenSuccess {
            if case .failed = $0 { call.reply($0) } else { holdOwn() }
        }
    }

    private func holdOwn() {
        server.submit(.reserve(key, timestamp: timestamp), to: log, on: call.eventLoop) { outcome in
            switch outcome {
            case .missing:
                call.eventLoop.assumeIsolated().scheduleTask(in: Self.longestReservation, giveUp)
                server.read(ReadObject(address: reserve.address, wanted: .head, isOwn: true), call: call)
            case .superseded(let newest): call.reply(.superseded(Timestamp(rawValue: newest)))
            case .conditionFailed(let held): call.reply(.conditionFailed(Timestamp(rawValue: held)))
            case .failed(let error):
                // It may have been reserved before the batch with it failed.
                release()
                call.reply(.failed(StorageFailure(error)))
            default: call.reply(.failed(StorageFailure(.malformed, "\(outcome)")))
            }
        }
    }

    private func persist() {
        server.submit(.persistReservation(key, timestamp: timestamp), to: log, on: call.eventLoop) { outcome in
            switch outcome {
            case .missing: call.reply(.accepted(bytes: 0))
            case .failed(let error): call.reply(.failed(StorageFailure(error)))
            default: call.reply(.conditionFailed(reserve.timestamp))
            }
        }
    }
}

/// A write that meets a reservation tries again until that is over, for a little longer than one can last.
struct ReservationWait {
    private var tries = 0

    private static let pause = TimeAmount.milliseconds(5)
    private static let mostTries = 800

    /// Does something after a pause, unless there were enough; whether it will.
    mutating func tryLater(on eventLoop: any EventLoop, _ action: @escaping () -> Void) -> Bool {
        tries += 1
        guard tries <= Self.mostTries else { return false }
        eventLoop.assumeIsolated().scheduleTask(in: Self.pause, action)
        return true
    }
}

extension WriteCondition {
    init(_ condition: PutCondition) {
        self =
            switch condition {
            case .none: .none
            case .reserved: .reserved
            }
    }
}
