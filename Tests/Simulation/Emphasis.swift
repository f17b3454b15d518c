/// What every run is to have, where seeds would choose it now and then: what needs several such things at once is met many times as often.
package enum Emphasis: String, CaseIterable, Sendable {
    /// Three or four nodes, so that faults meet the same objects.
    case small
    /// Objects expire, and an account is deleted.
    case removals
    /// A disk is replaced by an empty one.
    case wipes
    /// Bits change on a disk.
    case rot
    /// Links are cut, and the cluster is split.
    case partitions
    /// It goes on until deletions are forgotten.
    case forgetting
    /// It waits neither for that nor for removals, and is over sooner.
    case short
    /// Weights change.
    case rings
    /// The upgrade from the previous release is not finished.
    case upgrades
    /// One fault at a time, which nobody may notice.
    case sparing
    /// Faults don't wait for each other.
    case unsparing
    /// Power fails and syncs fail, with small segments.
    case crashes
    /// Disks are full and slow.
    case disks
    /// Links are slow, processes stand still, requests arrive twice.
    case delays
    /// Containers come and go.
    case containers
    /// There are objects whose consistency is eventual.
    case eventual
    /// Five clients have one key.
    case contention
    /// Large objects are erasure-coded.
    case erasure
    /// Bodies are compressed, until every other change of the rings turns that off.
    case compression
    /// Disks hang or crawl.
    case hangs
    /// Listings are split and merged all the time.
    case shards
    /// Ring changes also double the partitions.
    case growth
    /// Copies are frequent, and share their bodies.
    case sharing
    /// The syncs of all nodes fail at once, and the nodes reopen their devices.
    case syncs
    /// Listings gain replicas and give them up again, and sometimes objects do too.
    case replicas
    /// A store with one replica is raised to three. With `sparing` it has no faults, and refuses nothing.
    case oneToThree
    /// A store with three replicas is raised to five.
    case threeToFive
    /// A store has two or four replicas from the start.
    case even
    /// With `sharing`: a copy's record arrives up to two seconds after its links, so that sweeps fall in between.
    case lateRecords
    /// A store keeps one copy, and has every fault that destroys no data. `OperatorSimulation` has the others.
    case oneCopy
    /// A store keeps two copies.
    case twoCopies

    /// Those that decide the number of replicas, or need three.
    static let choosingReplicas: Set<Emphasis> = [
        .erasure, .sparing, .upgrades, .replicas, .oneToThree, .threeToFive, .even, .oneCopy, .twoCopies,
    ]
}

extension Simulation.Shape {
    mutating func add(_ emphasis: Emphasis, using random: inout SeededGenerator) {
        switch emphasis {
        case .small: reduce(to: min(nodes, Int.random(in: 3...4, using: &random)))
        case .removals: removes = true
        case .wipes: wiped = wiped ?? rotten ?? Int.random(in: 0..<nodes, using: &random)
        case .rot: rotten = rotten ?? wiped ?? Int.random(in: 0..<nodes, using: &random)
        case .partitions: partitions = true
        case .forgetting: forgets = true
        case .short: (forgets, removes) = (false, false)
        case .rings: ringChanges = true
        case .upgrades: upgrades = !isSparing
        case .sparing: (isSparing, upgrades) = (true, false)
        case .unsparing: isSparing = false
        case .crashes: (crashes, powerLosses, failingSyncs, segmentSize) = (true, true, true, 16 << 10)
        case .disks: (fullDisks, slowDisks) = (true, true)
        case .delays: (slowLinks, pauses, repeats) = (true, true, true)
        case .containers: containers = 2
        case .eventual: eventualKeys = max(eventualKeys, 2)
        case .contention: (keys, clients) = (1, 5)
        case .erasure: addErasureCoding(using: &random)
        case .compression: compresses = true
        case .hangs: sickDisks = true
        case .shards: (shards, keys) = (true, max(keys, 4))
        case .growth: (grows, ringChanges) = (true, true)
        case .sharing: (sharesBodies, upgrades, keys) = (true, false, max(keys, 3))
        case .lateRecords: (delaysRecords, isSparing) = (true, false)
        case .syncs: sharesVolume = true
        case .replicas: addReplicaSteps(using: &random)
        case .oneToThree: raise(from: 1, to: 3, using: &random)
        case .threeToFive: raise(from: 3, to: 5, using: &random)
        case .even:
            start(with: Bool.random(using: &random) ? 2 : 4)
            isSparing = false
        case .oneCopy, .twoCopies:
            start(with: emphasis == .oneCopy ? 1 : 2)
            isSparing = false
        }
    }
}
