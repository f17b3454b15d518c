import Access
import JSON
import S3Protocol
import StorageWire

/// An order to copy a version to another bucket of its account. It is stored as the record of a `WaitingEvent`.
struct ReplicaOrder {
    let key: [UInt8]
    /// `nil` for the current version.
    let version: VersionID?
    /// The destination.
    let bucket: [UInt8]
    /// The tags that the rule requires.
    let tags: [(key: [UInt8], value: [UInt8])]
    /// Whether the version also goes to a remote, and so is not `COMPLETED` until it is there.
    let leavesStatus: Bool

    /// The target of the events that hold orders. An operator cannot give this name to a notification target.
    static let target = Array("=replicas".utf8)

    init(_ rule: ReplicationRules.Rule, key: [UInt8], version: VersionID?, leavesStatus: Bool = false) {
        self.key = key
        self.version = version
        self.leavesStatus = leavesStatus
        bucket = rule.bucket
        tags = rule.tags
    }

    init?(_ record: [UInt8]) {
        guard let order = try? JSONValue(parsing: record), let key = order["key"]?.string,
            let bucket = order["bucket"]?.string, let version = order["version"]?.string
        else { return nil }
        var tags: [(key: [UInt8], value: [UInt8])] = []
        for tag in order["tags"]?.array ?? [] {
            guard let pair = tag.array, pair.count == 2, let key = pair[0].string, let value = pair[1].string else {
                return nil
            }
            tags.append((Array(key.utf8), Array(value.utf8)))
        }
        self.key = Array(key.utf8)
        self.bucket = Array(bucket.utf8)
        self.version = VersionID(parsing: version.utf8)
        self.tags = tags
        leavesStatus = order["leavesStatus"] == .bool(true)
    }

    var record: [UInt8] {
        func text(_ bytes: [UInt8]) -> JSONValue { .string(String(decoding: bytes, as: UTF8.self)) }
        let tags = tags.map { JSONValue.array([text($0.key), text($0.value)]) }
        return JSONValue.object([
            JSONMember("key", text(key)), JSONMember("version", text(version?.text ?? [])),
            JSONMember("bucket", text(bucket)), JSONMember("tags", .array(tags)),
            JSONMember("leavesStatus", .bool(leavesStatus)),
        ]).encoded
    }

    /// Whether an object has the tags that the rule requires. It does not if its tags cannot be read.
    func matchesTags(of object: ObjectHead) -> Bool {
        guard let present = object.tagSet?.tags else { return false }
        return tags.allSatisfy { tag in present.contains { $0.key == tag.key && $0.value == tag.value } }
    }
}
