extension Plan {
    /// Removes objects and, if `recursive`, the contents of folders. With `allVersions` they cannot be restored.
    package static func remove(
        _ locations: [S3Location], recursive: Bool, allVersions: Bool, _ context: TransferContext
    ) throws -> Plan {
        var plan = Plan()
        let client = context.client
        for location in locations {
            var entries = recursive ? try client.entries(under: location.asFolder, allVersions ? .all : .current) : []
            if entries.isEmpty, allVersions, !location.key.isEmpty {
                entries = try client.history(of: location).entries
            }
            if entries.isEmpty, !(recursive && location.key.isEmpty) { entries = [try client.find(location).entry] }
            for entry in entries { try plan.removals.appendWithinLimit(.object(entry)) }
        }
        return plan
    }

    /// How many of the removals leave no version behind. Where the versioning cannot be read, it counts as off.
    package func permanentRemovalCount(at client: S3Client) -> Int {
        guard removalRefusal == nil else { return 0 }
        let buckets = Set(removals.compactMap { $0.object?.location.root })
        let versioned = buckets.filter { (try? Bucket($0, client).versioning()) == .on }
        return removals.count { item in
            item.object.map { $0.versionID != nil || !versioned.contains($0.location.root) } ?? true
        }
    }
}
