package import ArgumentParser
import Glibc
import NIOCore
package import Daemon
import HTTPServer
import Logging
import Proxy
package import Storage
import StorageWire

/// Options of everything that listens.
package struct ServerOptions: ParsableArguments {
    @Option(
        name: .customLong("listen"),
        help: ArgumentHelp(
            "The IPv4 or IPv6 address to listen on (default: 127.0.0.1).",
            discussion: "0.0.0.0 or :: listens on all interfaces.", valueName: "address"))
    package var givenListen: String?

    /// The address to listen on.
    package var listen: String { givenListen ?? Self.defaultListen }

    static let defaultListen = "127.0.0.1"

    @Flag(help: "Print the ready line as JSON.")
    package var json = false

    @Option(help: "The lowest level that is logged to standard error.")
    var logLevel: LogLevel = .notice

    @Option(help: "The format of log lines, including the access log.")
    var logFormat: LogFormat = .logfmt

    @Option(
        help: ArgumentHelp(
            "The memory for buffered requests and responses, in MiB or as 2GiB; past it, large ones get 503.",
            discussion: "The default is a quarter of the memory available to the process.", valueName: "MiB"),
        transform: OptionValues.wholeMebibytes)
    package var bufferMemory: Int?

    package func validate() throws {
        let range = BufferBudget.mebibytes
        guard let bufferMemory, !range.contains(bufferMemory) else { return }
        throw ValidationError(
            "--buffer-memory is a number of MiB from \(range.lowerBound) to \(range.upperBound), not \(bufferMemory)")
    }

    package func makeLog() throws -> StructuredLog {
        CrashReport.use(logFormat)
        return try StructuredLog.standardError(format: logFormat, level: logLevel.level)
    }

    package init() {}
}

/// The levels of a log, as they are typed.
enum LogLevel: String, CaseIterable, ExpressibleByArgument {
    case trace, debug, info, notice, warning, error, critical

    init?(argument: String) { self.init(rawValue: argument.lowercased()) }

    var level: Logger.Level { Logger.Level(rawValue: rawValue) ?? .notice }
}

extension LogFormat: ExpressibleByArgument {
    package init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}

/// A port number, refused at the door when it is none.
package func checkPort(_ port: Int, _ name: String) throws {
    guard (0...65_535).contains(port) else { throw ValidationError("\(name) is a number from 0 to 65535, not \(port)") }
}

/// Of processes without a cluster map, which can't be told while they run.
struct EncryptionOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "Encrypt the traffic to and from other nodes, and reject unencrypted connections.",
            discussion: """
                Without it, traffic is still encrypted with nodes that require it, so you can turn it on one process \
                at a time.
                """))
    var encrypt = true

    var encryption: LinkEncryption { LinkEncryption(isOn: encrypt) }
}

/// What every process with devices takes.
package struct ReplicationOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "How often replicas are compared, and expired objects and deleted accounts are removed (default: 30s).",
            valueName: "duration"),
        transform: OptionValues.seconds)
    var replicateEvery = 30.0

    @Option(
        help: ArgumentHelp(
            "The minimum time that the tombstone of a deleted object is kept (default: 1h).",
            discussion: "After that it is removed once every replica has it and every device is reachable.",
            valueName: "duration"),
        transform: OptionValues.seconds)
    var reclaimAfter = 3600.0

    @Option(
        help: ArgumentHelp(
            "How long the data of a deleted account stays on the disks (default: 0).", valueName: "duration"),
        transform: { Int64(try OptionValues.wholeSeconds($0)) })
    var delayReaping: Int64 = 0

    @Option(
        help: ArgumentHelp(
            "An existing directory on an SSD, in which the hard disks keep their indexes.",
            discussion: "Without it, or if the SSD fails, each index is on its own disk.", valueName: "path"))
    package var indexDirectory: String?

    /// 30 days.
    private static let longestDelay: Int64 = 2_592_000

    @Option(help: .hidden)
    var clockOffsetMs: Int64 = 0

    private static let longestClockOffset: Int64 = 3650 * 86_400_000

    package func validate() throws {
        guard (0.1...86_400).contains(replicateEvery) else {
            throw ValidationError("--replicate-every is a number of seconds from 0.1 to 86400")
        }
        guard (1...31_536_000).contains(reclaimAfter) else {
            throw ValidationError("--reclaim-after is a number of seconds from 1 to 31536000 (a year)")
        }
        guard (0...Self.longestDelay).contains(delayReaping) else {
            throw ValidationError("--delay-reaping is a number of seconds from 0 to \(Self.longestDelay)")
        }
        if let indexDirectory, !indexDirectory.hasPrefix("/") {
            throw ValidationError("--index-directory is an absolute path, not \(indexDirectory)")
        }
        guard abs(clockOffsetMs) <= Self.longestClockOffset else {
            throw ValidationError("--clock-offset-ms is ten years at most")
        }
        WallClock.shiftSystem(milliseconds: clockOffsetMs)
    }

    package var times: ReplicationTimes {
        var times = ReplicationTimes(
            interval: .milliseconds(Int64(replicateEvery * 1000)),
            reclaimAfter: .milliseconds(Int64(reclaimAfter * 1000)), delayReaping: delayReaping)
        if let rows = getenv("RINGFORT_TEST_SHARD_ROWS").flatMap({ Int64(String(cString: $0)) }), rows > 1 {
            times.shards = ShardLimits(maxRows: rows, idleTime: .seconds(1), interval: .milliseconds(100))
            if let stripes = getenv("RINGFORT_TEST_SHARD_STRIPES").flatMap({ Int(String(cString: $0)) }) {
                times.shards.stripeEveryWrite(over: stripes)
            }
        }
        return times
    }

    package init() {}
}
