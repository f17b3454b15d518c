import Ring

extension Simulation {
    /// What is decided before it begins.
    struct Shape {
        var nodes: Int
        /// Of these, whether the last one joins only later.
        var joins: Bool
        var keys: Int
        /// Further ones, where consistency is eventual.
        var eventualKeys: Int
        /// Without objects: they come and go.
        var containers: Int
        var clients: Int
        /// Seconds of load with faults.
        var seconds: Int
        var kills: Bool
        var powerLosses: Bool
        /// All nodes lose their power at once.
        var blackouts: Bool
        var crashes: Bool
        var pauses: Bool
        var partitions: Bool
        var slowDisks: Bool
        /// Ticks of 10 microseconds that clocks may be off.
        var skew: Int64
        var ringChanges: Bool
        var fullDisks: Bool
        var failingSyncs: Bool
        /// Disks turn read-only or are gone, until their node is started again.
        var outages: Bool
        /// The one node on whose disks bits change.
        var rotten: Int?
        /// The one node whose disks are replaced by empty ones; the same one, if there is a rotten one: two would be more than the store bears.
        var wiped: Int?
        var audits: Bool
        var slowLinks: Bool
        /// Messages go through the bytes of the wire.
        var encodes: Bool
        /// Some requests arrive twice.
        var repeats: Bool
        /// The nodes write the formats of the previous release.
        var upgrades: Bool
        /// It goes on until deletions are forgotten.
        var forgets: Bool
        /// Objects expire, and an account is deleted.
        var removes: Bool
        /// Bytes of a segment of the logs: small ones are full, emptied and used again many times in a run.
        var segmentSize: Int
        /// Clients turn from one key to the next, so that no later write hides what has become of the last ones.
        var movesOn: Bool
        /// One fault comes after the other, each once the last one is over and made good: nobody may notice any.
        var isSparing: Bool
        /// The code of the first storage policy, if it has one.
        var erasure: ErasureScheme?
        /// The storage policies begin with compression, and bodies are such that it matters.
        var compresses = false
        /// Disks hang or crawl for a while.
        var sickDisks = false
        var shards = false
        var grows = false
        var sharesBodies = false
        var delaysRecords = false
        /// The syncs of all nodes fail at once.
        var sharesVolume = false
        /// Counted in the order accounts, containers, objects.
        var ringsThatGainReplicas = 0
        /// Replicas at the start, where there is no erasure coding.
        var firstReplicas = (listings: 3, objects: 3)
        /// The replicas that all rings are raised to.
        var targetReplicas: Int?

        /// The devices with a weight that the rings need in the end.
        var minDevices: Int { erasure?.fragments ?? targetReplicas ?? firstReplicas.objects }

        /// One in three seeds from here on has compression. Lower ones keep the runs for which tests recorded them.
        private static let firstCompressionSeed: UInt64 = 17_985_000_000_000_000

        static func usesCompression(seed: UInt64) -> Bool { seed >= firstCompressionSeed && seed % 3 == 0 }

        static func hasSickDisks(seed: UInt64) -> Bool { seed >= firstCompressionSeed && seed % 5 < 2 }

        static func hasShards(seed: UInt64) -> Bool { seed >= firstCompressionSeed && seed % 7 < 3 }

        static func grows(seed: UInt64) -> Bool { seed >= firstCompressionSeed && seed % 11 < 3 }

        static func sharesBodies(seed: UInt64) -> Bool { seed >= 17_986_774_000_000_000 && seed % 13 < 4 }

        /// A third of the seeds from here on keep one copy or two.
        static func fewCopies(seed: UInt64) -> Emphasis? {
            guard seed >= 17_991_400_000_000_000, seed % 23 < 8 else { return nil }
            return seed % 23 < 4 ? .oneCopy : .twoCopies
        }

        /// As it is, with fewer nodes.
        mutating func reduce(to nodes: Int) {
            let nodes = max(nodes, minDevices)
            self.nodes = nodes
            joins = joins && nodes > max(3, minDevices)
            rotten = rotten.map { $0 % nodes }
            wiped = wiped.map { $0 % nodes }
        }

        /// Some kinds of faults each time: what all of them together hide, a few may show.
        init(with emphases: Set<Emphasis>, using random: inout SeededGenerator) {
            // Large ones take long.
            nodes = Bool.random(using: &random) ? 3 : Int.random(in: 3...9, using: &random)
            keys = Int.random(in: 1...4, using: &random)
            eventualKeys = max(0, Int.random(in: -2...2, using: &random))
            clients = Int.random(in: 2...5, using: &random)
            seconds = Int.random(in: 5...25, using: &random)
            kills = Bool.random(using: &random)
            powerLosses = Bool.random(using: &random)
            blackouts = Bool.random(using: &random)
            crashes = Bool.random(using: &random)
            pauses = Bool.random(using: &random)
            partitions = Bool.random(using: &random)
            slowDisks = Bool.random(using: &random)
            ringChanges = Bool.random(using: &random)
            fullDisks = Bool.random(using: &random)
            failingSyncs = Bool.random(using: &random)
            rotten = Bool.random(using: &random) ? nil : Int.random(in: 0..<nodes, using: &random)
            if Bool.random(using: &random) { wiped = rotten ?? Int.random(in: 0..<nodes, using: &random) }
            audits = Bool.random(using: &random)
            slowLinks = Bool.random(using: &random)
            encodes = Int.random(in: 0..<4, using: &random) == 0
            repeats = Bool.random(using: &random)
            skew = Bool.random(using: &random) ? 0 : 100_000 * Int64.random(in: 1...60, using: &random)
            joins = nodes > 3 && Bool.random(using: &random)
            isSparing = Int.random(in: 0..<4, using: &random) == 0
            upgrades = !isSparing && Int.random(in: 0..<4, using: &random) == 0
            forgets = Int.random(in: 0..<4, using: &random) == 0
            containers = max(0, Int.random(in: -1...2, using: &random))
            outages = Bool.random(using: &random)
            removes = Int.random(in: 0..<8, using: &random) == 0
            segmentSize = Bool.random(using: &random) ? 256 << 10 : 16 << 10
            movesOn = Int.random(in: 0..<3, using: &random) == 0
            if movesOn { (keys, eventualKeys) = (2 * keys, 4 * eventualKeys) }
            for emphasis in Emphasis.allCases where emphases.contains(emphasis) { add(emphasis, using: &random) }
            guard isSparing else { return }
            blackouts = false
            // These don't end by themselves.
            crashes = false
            failingSyncs = false
            sharesVolume = false
            rotten = nil
        }
    }
}
