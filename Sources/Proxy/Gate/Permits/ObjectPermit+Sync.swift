extension ObjectPermit {
    /// Refuses a manifest from container sync if the bucket encrypts its objects and that of a segment does not.
    package func checkSegments(ofSynced manifest: [UInt8]) async throws(OperationError) {
        guard bucket.encryption != nil else { return }
        try await SegmentEncryption.check(syncedManifest: manifest, in: bucket, loop)
    }
}
