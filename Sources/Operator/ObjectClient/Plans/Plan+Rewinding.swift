import HTTPClient
import LocalNode

extension Plan {
    /// Makes a bucket, or a folder in it, look as it did at `time`. It only adds versions and delete markers.
    package static func rewind(_ location: S3Location, to time: ObjectTime, _ context: TransferContext) throws -> Plan {
        let client = context.client
        // While versioning is suspended, a write or a delete destroys the null version.
        guard try Bucket(location, client).versioning() == .on else {
            throw CommandError("versioning is not on in the bucket \(location.bucket), so it cannot be rewound")
        }
        var plan = Plan()
        try client.histories(under: location.asFolder) { history in
            switch (history.version(at: time), history.current) {
            case (nil, nil): break
            case (nil, var current?):
                // A delete without a version id adds a marker.
                current.versionID = nil
                try plan.removals.appendWithinLimit(.object(current))
            case (let past?, let current):
                if let current, try past.isLatest || isRestored(past, as: current, client) {
                    plan.unchangedCount += 1
                } else {
                    try plan.copies.appendWithinLimit(.withinEndpoint(past, to: past.location))
                }
            }
        }
        return plan
    }

    /// Lets an interrupted rewind continue without copying everything again.
    private static func isRestored(_ past: ObjectEntry, as current: ObjectEntry, _ client: S3Client) throws -> Bool {
        guard past.etag != nil, past.etag == current.etag, past.size == current.size else { return false }
        let (then, now) = (try client.head(past), try client.head(current))
        return try then.metadata == now.metadata && then.storageHeaders == now.storageHeaders
            && client.tagHeader(of: past) == client.tagHeader(of: current)
    }
}
