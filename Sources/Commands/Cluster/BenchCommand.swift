import ArgumentParser
import Bench
import Daemon
import Glibc

/// `ringfort bench`
struct BenchCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bench", abstract: "Measure the speed of this store, or of any S3 endpoint.",
        discussion: """
            Runs each load with each size and concurrency, and reports rates, latency percentiles and errors. It \
            works in a new bucket, or under a new prefix of --bucket, and deletes what it wrote, also after Ctrl-C. \
            It exits with 1 if a request failed or something could not be deleted.

            Examples:
              ringfort bench --data ./data
              ringfort bench put get --size 4KiB,16MiB --concurrency 4,64 --duration 30s --data ./data
              ringfort bench mixed --endpoint https://s3.example.com --bucket scratch --json
            """)

    private static let maxSize: Int64 = 5 << 30
    private static let maxConcurrency = 256
    private static let maxObjects = 1_000_000

    @Argument(help: ArgumentHelp("The loads to run. (default: all)", valueName: "load"))
    var kinds: [BenchLoad.Kind] = []

    @OptionGroup var endpoint: BenchEndpointOptions

    @Option(help: ArgumentHelp("Object sizes, separated by commas; at most 5GiB.", valueName: "sizes"))
    var size = "4KiB,1MiB"

    @Option(help: ArgumentHelp("Numbers of parallel requests, separated by commas; at most 256.", valueName: "counts"))
    var concurrency = "16"

    @Option(help: "How long each load runs, such as 30s or 5m.", transform: OptionValues.seconds)
    var duration = 10.0

    @Option(help: ArgumentHelp("End each load after this many requests, if that is sooner.", valueName: "count"))
    var requests: Int?

    @Option(
        help: ArgumentHelp(
            "How many objects to write beforehand for get, list and mixed. (default: 1000, or as many as fit in 256MiB)",
            valueName: "count"))
    var objects: Int?

    @Option(help: ArgumentHelp("The share of GETs in the mixed load; the rest are PUTs.", valueName: "percent"))
    var readPercent = 70

    @Option(help: ArgumentHelp("The storage class to write to.", valueName: "class"))
    var storageClass: String?

    @Flag(help: "Print the result as JSON.")
    var json = false

    @Flag(help: "Show no progress.")
    var quiet = false

    func validate() throws {
        _ = try loads()
        guard (0.001...86_400).contains(duration) else { throw ValidationError("--duration must be 1ms to 24h.") }
        guard requests ?? 1 > 0 else { throw ValidationError("--requests must be at least 1.") }
        guard (1...Self.maxObjects).contains(objects ?? 1) else {
            throw ValidationError("--objects must be 1 to \(Self.maxObjects).")
        }
        guard (0...100).contains(readPercent) else { throw ValidationError("--read-percent must be 0 to 100.") }
    }

    func run() throws {
        let run = BenchRun(try endpoint.resolve(), storageClass: storageClass, showsProgress: !quiet)
        guard try run.perform(loads(), json: json) else { throw ExitCode(128 + SIGINT) }
    }

    private func loads() throws -> [BenchLoad] {
        let sizes = try size.split(separator: ",", omittingEmptySubsequences: false).map { text in
            guard let bytes = Quantities.bytes(text.withoutSpaces), (0...Self.maxSize).contains(bytes) else {
                throw ValidationError("--size takes sizes up to 5GiB, such as 4KiB,16MiB.")
            }
            return Int(bytes)
        }
        let counts = try concurrency.split(separator: ",", omittingEmptySubsequences: false).map { text in
            guard let count = Int(text.withoutSpaces), (1...Self.maxConcurrency).contains(count) else {
                throw ValidationError("--concurrency takes numbers from 1 to \(Self.maxConcurrency), such as 4,64.")
            }
            return count
        }
        var loads: [BenchLoad] = []
        for kind in kinds.isEmpty ? BenchLoad.Kind.allCases : kinds {
            for size in kind == .list ? [0] : sizes {
                let existing = kind == .put ? 0 : objects ?? max(1, min(1000, (256 << 20) / max(size, 1)))
                loads += counts.map { count in
                    BenchLoad(
                        kind: kind, size: size, concurrency: count, objects: existing, seconds: duration,
                        maxRequests: requests ?? .max, readPercent: readPercent)
                }
            }
        }
        return loads
    }
}

extension BenchLoad.Kind: ExpressibleByArgument {}
