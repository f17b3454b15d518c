/// A bucket that was deleted while forks use it stays for a while, but its account no longer lists it.
extension TableHead {
    package static let unlisted = ObjectHead.Header(name: Array("s3-unlisted".utf8), value: Array("1".utf8))

    package var isUnlisted: Bool { unlistedSince != nil }

    var unlistedSince: Timestamp? {
        metadata.first { $0.name == Self.unlisted.name && !$0.value.isEmpty && $0.timestamp > deleted }?.timestamp
    }
}
