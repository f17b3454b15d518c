package import Daemon
import JSON

/// `DIR/clock.json`: the time that the node last believed, by which it notices a jump across a restart.
package struct ClockFile: Sendable {
    private struct Contents: Decodable {
        let status: NodeClock.Status

        init(from decoder: any Decoder) throws {
            let object = try JSONObject(from: decoder)
            func seconds(_ name: String) throws -> Int64 { try object[name, where: { $0.magnitude <= maxSeconds }] }
            status = try NodeClock.Status(believed: seconds("believed"), jump: seconds("jump"), held: seconds("held"))
        }
    }

    private let file: JSONFile

    /// A running node writes it this often.
    package static let intervalSeconds: Int64 = 60
    private static let version = 1
    private static let maxBytes = 4096
    /// About 3,000 years. Larger numbers would overflow as ticks.
    private static let maxSeconds = 100_000_000_000

    package init(_ directory: ClusterDirectory) {
        let advice = "Check this machine's clock, and remove the file"
        file = JSONFile(directory.file("clock.json"), version: Self.version, advice: advice)
    }

    package func write(_ status: NodeClock.Status) throws {
        let contents = JSONValue(fields: ["believed": status.believed, "jump": status.jump, "held": status.held])
        try AtomicFile.write(file.encode(contents), to: file.path)
    }

    /// `nil` if there is none yet.
    package func read() throws -> NodeClock.Status? { try file.read(Contents.self, limit: Self.maxBytes)?.status }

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
