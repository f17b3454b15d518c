import ArgumentParser
import Glibc
import Simulation

/// `make simulate`: clusters in virtual time, each from a seed, until one breaks a promise.
@main struct Simulate: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "ringfort-simulate",
        abstract: "Run whole clusters with clients and faults in one thread each, and look for broken promises.",
        discussion: """
            What a cluster does depends on nothing but its seed. With --seed one is run, and its trace hash printed; without, new ones on every core, for \
            --seconds. A broken promise prints its seed and the shortest run found that breaks it too, and ends the run with status 1.
            """)

    @Option(help: "The seed to run, or the first one of --seeds.") var seed: UInt64?
    @Option(help: "How many seeds, one after the other.") var seeds: UInt64?
    @Option(help: "After so many seconds no further seed is begun.") var seconds = 60
    @Option(help: "Processes that run seeds side by side (one for each core).") var jobs: Int?
    @Flag(help: "Print the timeline of the run.") var trace = false
    @Flag(help: "Simulate the membership protocol instead of the data path.") var membership = false
    @Flag(help: "Simulate clients of the S3 and Swift APIs instead.") var buckets = false
    @Flag(help: "Simulate an operator's commands and lost disks instead.") var `operator` = false
    @Option(parsing: .upToNextOption, help: "With --buckets: exactly these, in place of those of the seed.")
    var features: [BucketFeature] = []
    @Flag(help: "Go on after a broken promise.") var goOn = false
    @Option(help: "Seconds to look for a shorter run that breaks the same promise; 0: none.") var shorten = 60
    @Option(parsing: .upToNextOption, help: "What every run has, whatever its seed.") var with: [Emphasis] = []
    @Option(help: "With --seed: only these of its steps and faults, by their numbers.") var only: NumberList?
    @Option(help: "With --only: how many nodes, if not as many as the seed wants.") var nodes: Int?
    @Option(help: "With --only: other delays than those of the seed.") var delays: UInt64 = 0

    /// Of a process that began anew: when the first one did, seeds, steps, faults, histories undecided, virtual milliseconds.
    /// Then the counts of `FeaturePairs`.
    @Option(parsing: .upToNextOption, help: .hidden) var soFar: [Int] = []
    @Option(parsing: .upToNextOption, help: .hidden) var broken: [UInt64] = []
    /// Who started this process: without it nobody waits for what it finds.
    @Option(help: .hidden) var parent: pid_t?

    /// Seeds of one process are followed by those of the next one. More than any has time for.
    private static let share: UInt64 = 10_000_000
    /// Seeds after which a process begins anew: simulated ones that were killed free nothing.
    private static let seedsAtOnce = 50

    func validate() throws {
        let modes = [membership, buckets, `operator`].count { $0 }
        if modes > 1 { throw ValidationError("choose one of --membership, --buckets and --operator") }
        if !buckets, !features.isEmpty { throw ValidationError("--features needs --buckets") }
        guard modes > 0, only != nil || !with.isEmpty else { return }
        throw ValidationError("--only and --with do not apply to --membership, --buckets or --operator")
    }

    mutating func run() throws {
        try Self.hashAlike()
        if membership || buckets || `operator` { shorten = 0 }
        if let seed, seeds == nil { return try runOne(seed) }
        let first = seed ?? UInt64(time(nil)) * Self.share
        let jobs = jobs ?? max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        guard jobs > 1 else { return try runMany(from: first) }
        print("seeds from \(first), \(jobs) at once, for \(seconds) s")
        fflush(nil)
        let children = try (0..<jobs).map { try spawn(from: first + UInt64($0) * Self.share) }
        var hasFailed = false
        for _ in children {
            var status: Int32 = 0
            waitpid(-1, &status, 0)
            guard status != 0 else { continue }
            // What the others would still find is another run's.
            if !goOn, !hasFailed { for child in children { kill(child, SIGTERM) } }
            hasFailed = true
        }
        if hasFailed { throw ExitCode(1) }
    }

    private func runOne(_ seed: UInt64) throws {
        let excerpt = try excerpt(of: seed)
        let simulation = try makeRun(seed, excerpt, report: trace ? { print($0) } : nil)
        let failure = simulation.brokenPromise()
        let run = simulation.figures
        print(
            "seed \(seed): \(run.steps) steps (\(run.unknown) of unknown outcome), \(run.faults) faults, \(run.events) events"
        )
        print("trace \(String(run.trace, radix: 16))")
        guard let failure else { return }
        print("seed \(seed): \(failure)")
        if !trace, excerpt == nil, shorten > 0 {
            try ShortestRun(seed: seed, emphases: Set(with), seconds: shorten).show()
        }
        throw ExitCode(1)
    }

    private func makeRun(_ seed: UInt64, _ excerpt: Excerpt?, report: ((String) -> Void)?) throws -> any SeededRun {
        if membership { return MembershipSimulation(seed: seed, report: report) }
        if `operator` { return try OperatorSimulation(seed: seed, report: report) }
        if buckets { return try BucketSimulation(seed: seed, features: features.isEmpty ? nil : Set(features), report: report) }
        return try Simulation(seed: seed, excerpt, with: Set(with), report: report)
    }

    /// What --only wants of a seed; nil: everything.
    private func excerpt(of seed: UInt64) throws -> Excerpt? {
        guard let only else { return nil }
        let whole = try Simulation(seed: seed, with: Set(with))
        _ = whole.brokenPromise()
        return Excerpt(only.numbers, of: whole.decisions, nodes: nodes, delays: delays)
    }

    private func runMany(from first: UInt64) throws {
        var soFar = soFar.isEmpty ? [time(nil), 0, 0, 0, 0, 0] : Array(soFar.prefix(6))
        var pairs = FeaturePairs(counts: Array(self.soFar.dropFirst(6)))
        var broken = broken
        let end = first + (seeds ?? .max - first)
        var seed = first
        while seed < end, time(nil) - soFar[0] < seconds, goOn || broken.isEmpty, parent ?? getppid() == getppid() {
            if seed - first == Self.seedsAtOnce { try beginAnew(from: seed, seeds: end - seed, soFar + pairs.counts, broken) }
            do {
                let simulation = try makeRun(seed, nil, report: nil)
                let run = try simulation.run()
                for (place, count) in [run.steps, run.faults, run.undecided, Int(run.virtualSeconds * 1000)]
                    .enumerated()
                {
                    soFar[place + 2] += count
                }
                if let simulation = simulation as? BucketSimulation { pairs.add(simulation.usedFeatures) }
            } catch let failure as Simulation.Failure {
                print("seed \(seed): \(failure)")
                fflush(nil)
                broken.append(seed)
            }
            soFar[1] += 1
            seed += 1
        }
        let real = max(1, time(nil) - soFar[0])
        print(
            "\(soFar[1]) seeds in \(real) s, \(soFar[5] / 1000 / real) times as fast as time: \(soFar[2]) steps, \(soFar[3]) faults, \(soFar[4]) histories undecided, \(broken.count) broken promises"
        )
        if buckets, features.isEmpty { print("seeds in which two features both had an effect:\n\(pairs.table)") }
        guard let first = broken.first else { return }
        if !goOn, shorten > 0 { try ShortestRun(seed: first, emphases: Set(with), seconds: shorten).show() }
        // Last, where the end of a long output is all that is kept.
        let options = kinds.isEmpty ? "" : " ARGS=\"\(kinds.joined(separator: " "))\""
        for seed in broken {
            print("broken with seed \(seed); its timeline: make simulate SEED=\(seed) TRACE=1\(options)")
        }
        throw ExitCode(1)
    }

    private func beginAnew(from first: UInt64, seeds: UInt64, _ soFar: [Int], _ broken: [UInt64]) throws {
        var words = words(from: first, seeds: seeds) + (parent.map { ["--parent", "\($0)"] } ?? [])
        words += ["--so-far"] + soFar.map { "\($0)" }
        if !broken.isEmpty { words += ["--broken"] + broken.map { "\($0)" } }
        fflush(nil)
        var arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
        execv("/proc/self/exe", &arguments)
        throw ValidationError("can't begin anew: errno \(errno)")
    }

    private func spawn(from first: UInt64) throws -> pid_t {
        let words = words(from: first, seeds: min(seeds ?? Self.share, Self.share)) + ["--parent", "\(getpid())"]
        var arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) } + [nil]
        defer { for argument in arguments { free(argument) } }
        var child = pid_t()
        let code = posix_spawn(&child, "/proc/self/exe", nil, nil, &arguments, environ)
        guard code == 0 else { throw ValidationError("no further process can be started: errno \(code)") }
        return child
    }

    /// The command line for some seeds one after the other.
    private func words(from first: UInt64, seeds: UInt64) -> [String] {
        ["ringfort-simulate", "--jobs", "1", "--seed", "\(first)", "--seeds", "\(seeds)", "--seconds", "\(seconds)"]
            + ["--shorten", "\(shorten)"] + (goOn ? ["--go-on"] : []) + kinds
    }

    /// The options that decide what a seed means.
    private var kinds: [String] {
        if `operator` { return ["--operator"] }
        guard buckets else { return membership ? ["--membership"] : Set(with).words }
        return ["--buckets"] + (features.isEmpty ? [] : ["--features"] + features.map(\.rawValue))
    }

    /// The order of sets and dictionaries must not differ from run to run.
    private static func hashAlike() throws {
        guard getenv("SWIFT_DETERMINISTIC_HASHING") == nil else { return }
        setenv("SWIFT_DETERMINISTIC_HASHING", "1", 1)
        execv("/proc/self/exe", CommandLine.unsafeArgv)
        throw ValidationError("can't start again with hashes that do not differ: errno \(errno)")
    }
}

extension Emphasis: ExpressibleByArgument {}
extension BucketFeature: ExpressibleByArgument {}

extension Set<Emphasis> {
    /// As on a command line.
    var words: [String] { isEmpty ? [] : ["--with"] + Emphasis.allCases.filter(contains).map(\.rawValue) }
}
