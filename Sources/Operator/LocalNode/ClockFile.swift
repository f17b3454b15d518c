package import Daemon
import JSON

/// `DIR/clock.json`: the time that the node last believed, by which it notices a jump across a restart.
package struct ClockFile: Sendable {
    private let path: String

    /// A running node writes it this often.
    package static let intervalSeconds: Int64 = 60
    private static let version = 1
    private static let maxBytes = 4096
    /// About 3,000 years. Larger numbers would overflow as ticks.
    private static let maxSeconds = 100_000_000_000

    package init(_ directory: ClusterDirectory) { path = directory.file("clock.json") }

    package func write(_ status: NodeClock.Status) throws {
        let numbers = [("believed", status.believed), ("jump", status.jump), ("held", status.held)]
        let members = [JSONMember("version", .integer(Self.version))]
        try AtomicFile.write(
            JSONValue.object(members + numbers.map { JSONMember($0, .integer(Int($1))) }).encoded, to: path)
    }

    /// `nil` if there is none yet.
    package func read() throws -> NodeClock.Status? {
        guard let bytes = try AtomicFile.read(path, limit: Self.maxBytes) else { return nil }
        let damaged = CommandError("\(path) is damaged. Check this machine's clock, and remove the file")
        guard let json = try? JSONValue(parsing: bytes) else { throw damaged }
        try json.requireVersion(Self.version, of: path)
        func seconds(_ name: String) throws -> Int64 {
            guard let value = json[name]?.integer, value.magnitude <= Self.maxSeconds else { throw damaged }
            return Int64(value)
        }
        return try NodeClock.Status(believed: seconds("believed"), jump: seconds("jump"), held: seconds("held"))
    }

    /// For a process beside the node: the machine's clock, trusted only as far as the node has trusted it.
    /// Its `earliestTicks` and `latestTicks` read the file.
    package var clock: WallClock {
        let system = WallClock.system
        return WallClock(
            { system.ticks },
            earliest: {
                guard let believed = try? read()?.believed else { return 0 }
                return min(system.ticks, UInt64(clamping: believed + Self.intervalSeconds) * WallClock.ticksPerSecond)
            },
            latest: {
                let floor = (try? read()).flatMap { $0.jump < 0 ? $0.believed : nil } ?? 0
                return max(system.ticks, UInt64(clamping: floor) * WallClock.ticksPerSecond)
            })
    }
}
