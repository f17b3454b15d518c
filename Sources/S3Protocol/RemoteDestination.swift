/// A bucket at another site, as a replication rule names it.
package struct RemoteDestination: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The name that an operator has given the site.
    package let remote: String
    package let bucket: String

    package init(remote: String, bucket: String) {
        self.remote = remote
        self.bucket = bucket
    }

    /// The remote of a site link. No rule and no operator can use this name.
    package static let linkedSite = "linked.site"

    package var isLinkedSite: Bool { remote == Self.linkedSite }

    /// `offsite/photos`. It is part of stored names.
    package var description: String { "\(remote)/\(bucket)" }

    package static func < (left: Self, right: Self) -> Bool { left.description < right.description }

    /// Up to 63 lower-case letters, digits and hyphens.
    package static func isRemoteName(_ name: some Collection<UInt8>) -> Bool {
        (1...63).contains(name.count) && name.first != UInt8(ascii: "-")
            && name.allSatisfy { 97...122 ~= $0 || 48...57 ~= $0 || $0 == UInt8(ascii: "-") }
    }

    /// The characters that any S3 store has allowed in a bucket's name. None of them needs encoding in a URL.
    static func isBucketName(_ name: some Collection<UInt8>) -> Bool {
        (1...255).contains(name.count) && name.first != UInt8(ascii: ".")
            && name.allSatisfy { 97...122 ~= $0 | 32 || 48...57 ~= $0 || "-._".utf8.contains($0) }
    }
}
