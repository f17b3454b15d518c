extension SyncDestination {
    /// Not only within one process the same, as `hashValue` would be.
    var fingerprint: UInt64 {
        let text = Array("\(url.authority)".utf8) + url.path
        return BodyDigest.md5(text).prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }
}
