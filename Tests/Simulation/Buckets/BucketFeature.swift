/// What a run of the bucket simulation may contain. Each seed has some of them.
package enum BucketFeature: String, CaseIterable, Sendable {
    case swift, versioning, suspension, conditions, locks, multipart, copies, tags, lifecycle, transitions, expiry
    case largeObjects, symlinks, bucketDeletion, events, inventory, containerSync
    case erasureCoding, shards, secondSite, singleProxy
    case disconnects, slowClients, crashes, linkFaults, diskFaults, lostListings, skew
    case settings, previousFormats, twoCopies, oneCopy, oneDisk
    case idleUploads, snapshots, forks, restores, foreignBase, conversions

    /// The ways to have fewer than three copies. A third of the seeds have one of them.
    static let fewerCopies: Set<BucketFeature> = [.twoCopies, .oneCopy, .oneDisk]
    /// These are drawn from a generator of their own, so that a test can run its seed without them.
    static let variations = fewerCopies.union([.settings, .previousFormats] + needingCurrentFormats)
    private static let needingCurrentFormats = [idleUploads, .snapshots, .forks, .restores, .foreignBase, .conversions]

    static func some(in world: World) -> Set<BucketFeature> {
        Set(allCases.filter { !variations.contains($0) && world.chance($0.probability) })
    }

    static func someVariations(seed: UInt64) -> Set<BucketFeature> {
        var random = SeededGenerator(seed: ~seed)
        var chosen = [settings, .previousFormats].filter { Double.random(in: 0..<1, using: &random) < $0.probability }
        let copies = [twoCopies, .oneCopy, .oneDisk]
        let index = Int.random(in: 0..<3 * copies.count, using: &random)
        if index < copies.count { chosen.append(copies[index]) }
        chosen += needingCurrentFormats.filter { Double.random(in: 0..<1, using: &random) < $0.probability }
        return Set(chosen)
    }

    /// The features that give way to this one.
    var excluded: Set<BucketFeature> {
        switch self {
        case .twoCopies: [.erasureCoding]
        // No fault may take the only copy.
        case .oneCopy: [.erasureCoding, .lostListings, .twoCopies]
        case .oneDisk: [.erasureCoding, .lostListings, .twoCopies, .oneCopy]
        case .previousFormats: Set(Self.needingCurrentFormats)
        default: []
        }
    }

    private var probability: Double {
        switch self {
        case .erasureCoding, .shards, .secondSite, .singleProxy, .linkFaults, .diskFaults, .skew, .settings: 0.25
        case .events, .inventory, .containerSync, .lostListings, .previousFormats, .idleUploads: 0.15
        case .forks, .restores, .foreignBase, .conversions: 0.25
        default: 0.5
        }
    }
}

extension BucketCall {
    /// The features that it has used, if it has succeeded.
    var features: [BucketFeature] {
        guard outcome == .done, status < 300 else { return [] }
        var features: [BucketFeature] = (api == .swift ? [.swift] : []) + (condition == nil ? [] : [.conditions])
        switch action {
        case .put(_, _, _?), .hold, .retain: features.append(.locks)
        case .versioning(let isOn): features.append(isOn ? .versioning : .suspension)
        case .complete: features.append(.multipart)
        case .tag, .untag, .metadata: features.append(.tags)
        case .lifecycle(let rule?): features.append(rule.kind == .transition ? .transitions : .lifecycle)
        case .dialect: features.append(.idleUploads)
        case .convert: features.append(.conversions)
        case .snapshot: features.append(.snapshots)
        case .restoreSnapshot: features.append(.restores)
        case .fork: features.append(.forks)
        case .deleteBucket: features.append(.bucketDeletion)
        case .configure: features.append(.settings)
        case .replication: features.append(.secondSite)
        default: break
        }
        switch means {
        case .copy: features.append(.copies)
        case .manifest: features.append(.largeObjects)
        case .symlink: features.append(.symlinks)
        case .storageClass: features.append(.transitions)
        case .expiring: features.append(.expiry)
        case .plain, .batch, .bypass: break
        }
        return features
    }
}
