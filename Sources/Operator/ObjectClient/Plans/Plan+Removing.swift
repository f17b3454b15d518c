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
}
