/// What a run of the bucket simulation may contain. Each seed has some of them.
package enum BucketFeature: String, CaseIterable, Sendable {
    case swift, versioning, suspension, conditions, locks, multipart, copies, tags, lifecycle, transitions, expiry
    case largeObjects, symlinks, bucketDeletion, events, inventory, containerSync
    case erasureCoding, shards, secondSite, singleProxy
    case disconnects, slowClients, crashes, linkFaults, diskFaults, lostListings, skew

    static func some(in world: World) -> Set<BucketFeature> { Set(allCases.filter { world.chance($0.probability) }) }

    private var probability: Double {
        switch self {
        case .erasureCoding, .shards, .secondSite, .singleProxy, .linkFaults, .diskFaults, .skew: 0.25
        case .events, .inventory, .containerSync, .lostListings: 0.15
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
        case .deleteBucket: features.append(.bucketDeletion)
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
