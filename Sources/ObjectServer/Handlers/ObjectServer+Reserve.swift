import DeviceLog
import NIOCore
import StorageWire

extension ObjectServer {
    /// After so long a conditional write that has not come will not.
    private static let longestReservation = TimeAmount.seconds(3)

    func reserve(_ reserve: ReserveObject, call: ServerCall) {
        guard let log = device(reserve.address.device, call: call) else { return }
        let key = ObjectKey(policy: reserve.address.policy, hash: reserve.address.hash)
        let timestamp = reserve.timestamp.rawValue
        func release() { submit(.release(key, timestamp: timestamp), to: log, on: call.eventLoop) { _ in } }
        func giveUp() { GivenUpWrite.run(self, log, reserve, on: call.eventLoop) }
        if reserve.persists { return persist(key, reserve.timestamp, in: log, call: call) }
        guard reserve.isHeld else {
            release()
            return call.reply(.accepted(bytes: 0))
        }
        // One that is behind has no say of its own.
        guard
            NewReplica(server: self, log: log, address: reserve.address, call: call).mayVote
                || log.standing(.objects(key.policy), key.hash) == .full
        else {
            return call.reply(
                .failed(StorageFailure(.busy, "the device is behind in this partition, or it is not its own")))
        }
        submit(.reserve(key, timestamp: timestamp), to: log, on: call.eventLoop) { [self] outcome in
            switch outcome {
            case .missing:
                call.eventLoop.assumeIsolated().scheduleTask(in: Self.longestReservation, giveUp)
                read(ReadObject(address: reserve.address, wanted: .head, isOwn: true), call: call)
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

    private func persist(_ key: ObjectKey, _ timestamp: Timestamp, in log: DeviceLog, call: ServerCall) {
        submit(.persistReservation(key, timestamp: timestamp.rawValue), to: log, on: call.eventLoop) { outcome in
            switch outcome {
            case .missing: call.reply(.accepted(bytes: 0))
            case .failed(let error): call.reply(.failed(StorageFailure(error)))
            default: call.reply(.conditionFailed(timestamp))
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
            case .ifAbsent: .ifAbsent
            case .reserved: .reserved
            }
    }
}
