import CloudBackups
import Daemon
import Glibc
import PlatformKit
import Synchronization
import VolumeBackups

/// Decides when a part sends its objects to a target: after a change and every hour, and on one node at a time.
final class CopyTurns: Sendable {
    /// What a part has to send.
    struct Job {
        /// Changes when there is something new.
        let mark: String
        /// Returns false if it has stopped before its end. The next turn goes on from there.
        let run: (_ goesOn: () -> Bool) throws -> Bool
    }

    private struct State {
        /// The mark of the last job that has run to its end.
        var finished: String?
        /// In nanoseconds of uptime.
        var nextLook: UInt64 = 0
        var failure: (any Error)?
    }

    private let part: String
    private let world: World
    private let lease: @Sendable (String) throws -> Lease?
    /// By the address of the target.
    private let states = Mutex<[String: State]>([:])

    /// In nanoseconds, between two looks at a target that has failed or lacks nothing.
    private static let pause: UInt64 = 30_000_000_000

    init(_ part: String, world: World, lease: @escaping @Sendable (String) throws -> Lease?) {
        self.part = part
        self.world = world
        self.lease = lease
    }

    /// A command waits for its turn, and a node tries again later.
    ///
    /// - Parameter job: returns `nil` if nothing may be sent.
    func take(at place: PartPlace, goesOn: () -> Bool, _ job: () throws -> Job?) throws {
        var state = place.isRequested ? State() : states.withLock { $0[place.address] } ?? State()
        if world.monotonic.nanoseconds >= state.nextLook {
            var isPending = false
            do {
                state.failure = nil
                isPending = try job().map { try !run($0, at: place, finished: &state.finished, goesOn: goesOn) } == true
            } catch { state.failure = error }
            state.nextLook = isPending ? 0 : world.monotonic.nanoseconds + Self.pause
            states.withLock { [state] in $0[place.address] = state }
        }
        if let failure = state.failure { throw failure }
    }

    private func run(_ job: Job, at place: PartPlace, finished: inout String?, goesOn: () -> Bool) throws -> Bool {
        let now = world.now / Moment.second
        let mark = "\(now / 3600) \(place.endpoint.lockDate(at: now) ?? 0) \(job.mark)"
        guard mark != finished else { return true }
        let name = "copy \(part) to \(place.target)"
        var turn = try lease(name)
        while turn == nil, place.isRequested, goesOn() {
            usleep(200_000)
            turn = try lease(name)
        }
        guard let turn else { return false }
        defer { turn.release() }
        try place.endpoint.requireOwner(place.cloud, target: place.target)
        guard try job.run({ turn.isHeld && goesOn() }) else {
            guard !place.isRequested else { throw BackupError.unavailable("The copy was interrupted. Repeat it.") }
            return false
        }
        finished = mark
        return true
    }
}

extension PartPlace {
    var address: String { "\(endpoint.url) \(endpoint.bucket)" }
}
