import DeviceLog
import NIOCore
import Ring
import StorageWire
import Synchronization
import Throttling

/// A conditional write that a device has waited for in vain.
///
/// It may have reached another replica and count one day. Until it is known to be nowhere, the device takes nothing older (`Write.giveUp`): others would have to write that again. So the
/// other replicas are asked, again and again while one is away.
///
/// Keeps itself until its end. Bound to the event loop of the call that reserved the object.
final class GivenUpWrite {
    private let server: ObjectServer
    private let log: DeviceLog
    private let device: UInt16
    private let key: ObjectKey
    private let timestamp: Timestamp
    private let eventLoop: any EventLoop
    private var pause = backoff.first

    private static let backoff = Backoff(first: TimeAmount.milliseconds(500), limit: .seconds(60))
    private static let timeout = TimeAmount.seconds(3)
    /// So many are followed at once. Of others the device forgets the oldest after a while.
    private static let most = 10_000

    private init(
        _ server: ObjectServer, _ log: DeviceLog, _ device: UInt16, _ key: ObjectKey, _ timestamp: Timestamp,
        on eventLoop: any EventLoop
    ) {
        self.server = server
        self.log = log
        self.eventLoop = eventLoop
        self.device = device
        self.key = key
        self.timestamp = timestamp
    }

    /// Ends a reservation whose write has not come; does nothing where that has, or was released.
    static func run(_ server: ObjectServer, _ log: DeviceLog, _ reserve: ReserveObject, on eventLoop: any EventLoop) {
        let key = ObjectKey(policy: reserve.address.policy, hash: reserve.address.hash)
        GivenUpWrite(server, log, reserve.address.device, key, reserve.timestamp, on: eventLoop).giveUp()
    }

    /// Follows the writes that a device still awaited when it last stopped.
    static func resume(_ server: ObjectServer, _ device: UInt16, _ log: DeviceLog, on eventLoop: any EventLoop) {
        for write in log.reservationFile.abandoned {
            GivenUpWrite(server, log, device, write.key, Timestamp(rawValue: write.timestamp), on: eventLoop).follow()
        }
    }

    private func giveUp() {
        server.submit(.giveUp(key, timestamp: timestamp.rawValue), to: log, on: eventLoop) { [self] outcome in
            switch outcome {
            case .outdated: follow()
            // Nobody else could write the object.
            case .failed(.busy), .failed(.full): later { [self] in giveUp() }
            default: break
            }
        }
    }

    private func follow() {
        guard server.givenUpWrites.wrappingAdd(1, ordering: .relaxed).newValue <= Self.most else { return end() }
        later { [self] in askOthers() }
    }

    private func end() { server.givenUpWrites.wrappingSubtract(1, ordering: .relaxed) }

    private func later(_ action: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: pause, action)
        pause = Self.backoff.delay(following: pause)
    }

    private func askOthers() {
        guard server.devices[device] === log else { return end() }
        let replicas = server.fetchers.withLock { $0 }?.rings()[key.policy]?.primaries(of: key.hash).deviceIDs
        guard let replicas else { return later { [self] in askOthers() } }
        let answers = replicas.filter { $0 != device }.map {
            server.mayHave(timestamp, of: key, $0, within: Self.timeout, on: eventLoop)
        }
        EventLoopFuture.whenAllSucceed(answers, on: eventLoop).assumeIsolated().whenSuccess { [self] answers in
            guard !answers.contains(true) else { return later { [self] in askOthers() } }
            server.submit(.forgetGivenUp(key, timestamp: timestamp.rawValue), to: log, on: eventLoop) { [self] _ in
                end()
            }
        }
    }
}

extension ObjectServer {
    /// Whether a replica has a conditional write, or still waits for it, or does not say.
    func mayHave(
        _ timestamp: Timestamp, of key: ObjectKey, _ device: UInt16, within time: TimeAmount,
        on eventLoop: any EventLoop
    ) -> EventLoopFuture<Bool> {
        guard let node = nodes.node(ofDevice: device) else { return eventLoop.makeSucceededFuture(true) }
        let address = ObjectAddress(device: device, policy: key.policy, hash: key.hash)
        // Nothing is reserved for a write of no time, but that is refused in another way where something is.
        let question = ReserveObject(address: address, timestamp: .never, isHeld: true)
        return node.ask(.reserveObject(question), within: time, on: eventLoop).flatMap { [self] reply in
            switch reply {
            case .superseded: break
            case .conditionFailed(let held) where held != timestamp: break
            default: return eventLoop.makeSucceededFuture(true)
            }
            return ask(device, key, .version, isOwn: true, within: time, on: eventLoop).map { held in
                held.map { $0.order.body == timestamp } ?? true
            }
        }
    }
}
