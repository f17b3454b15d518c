import Access
package import StorageWire

/// The names of snapshots, and of the read-only buckets that show them: `BUCKET--at-NAME`.
///
/// Where that is too long for S3 clients, the alias is `STEM--at--NUMBER`. The stem is the bucket's name, or the
/// beginning of a long name and its hash.
package enum SnapshotName {
    package static let maxLength = 40
    package static let rule =
        "A snapshot's name has up to \(maxLength) lower-case letters and digits, with single hyphens or dots between them."

    private static let separator = Array("--at-".utf8)
    private static let maxBucketLength = 63
    private static let stemLength = 45
    private static let prefixLength = 36

    package static func isValid(_ name: String) -> Bool {
        let words = name.utf8.split(omittingEmptySubsequences: false) { "-.".utf8.contains($0) }
        return name.utf8.count <= maxLength && words.allSatisfy { !$0.isEmpty && $0.allSatisfy(isAlphanumeric) }
    }

    /// The valid name that is closest to any text; empty if there is none.
    package static func closest(to text: some Collection<UInt8>, maxLength: Int = maxLength) -> String {
        let words = text.map(ASCII.lower).split { !isAlphanumeric($0) }
        var name = Array(words.joined(separator: "-".utf8).prefix(maxLength))
        if name.last == UInt8(ascii: "-") { name.removeLast() }
        return String(decoding: name, as: UTF8.self)
    }

    /// Such as `20270109-182300`, in UTC.
    package static func text(ofSecond second: Int64) -> String {
        let digits = SwiftTimestamp.s3(seconds: second).filter(ASCII.isDigit)
        return String(decoding: digits.prefix(8) + "-".utf8 + digits.dropFirst(8).prefix(6), as: UTF8.self)
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        ASCII.isDigit(byte) || UInt8(ascii: "a")...UInt8(ascii: "z") ~= byte
    }

    // MARK: Buckets

    /// `nil` for the name of an ordinary bucket. `snapshot` is for `SnapshotCatalog.snapshot(addressedAs:)`.
    package static func split(_ name: [UInt8]) -> (bucket: [UInt8], snapshot: String)? {
        var start = name.count - separator.count
        while start > 0, name[start] != UInt8(ascii: "-") || !name[start...].starts(with: separator) { start -= 1 }
        guard start > 0 else { return nil }
        return (Array(name[..<start]), String(decoding: name[(start + separator.count)...], as: UTF8.self))
    }

    /// The full name, however long it is.
    package static func join(_ bucket: [UInt8], _ snapshot: Snapshot) -> [UInt8] {
        bucket + separator + snapshot.name.utf8
    }

    static func join(_ bucket: [UInt8], number: UInt64) -> [UInt8] { bucket + separator + "-\(number)".utf8 }

    /// The name to give to clients.
    package static func address(of snapshot: Snapshot, in bucket: [UInt8]) -> [UInt8] {
        let full = join(bucket, snapshot)
        return full.count <= maxBucketLength ? full : join(stem(of: bucket), number: snapshot.number)
    }

    static func stem(of bucket: [UInt8]) -> [UInt8] {
        guard bucket.count > stemLength else { return bucket }
        var digest = Digest64()
        digest.add(bucket)
        let hash = withUnsafeBytes(of: digest.value.bigEndian) { ByteText.hex(Array($0)) }
        return Array((bucket.prefix(prefixLength) + hash).prefix(stemLength))
    }

    /// What the buckets begin with that a stem may stand for; `nil` if it is not a shortened name.
    static func prefix(ofStem stem: [UInt8]) -> [UInt8]? {
        stem.count == stemLength ? Array(stem.prefix(prefixLength)) : nil
    }
}

extension Snapshot {
    /// Its id in Tigris's API: nanoseconds since 1970. No two of a bucket have the same.
    package var version: String { Self.version(at: time) }

    package static func version(at time: Timestamp) -> String { "\(time.ticks)0000" }
}

extension SnapshotCatalog {
    /// The visible snapshot with this name or version, or with the number that follows a hyphen.
    package func snapshot(addressedAs text: String) -> Snapshot? {
        snapshot(named: text) ?? snapshots.first { $0.isVisible && (text == "-\($0.number)" || text == $0.version) }
    }
}
