import StorageWire

/// The name under which a fork shows the container of an inherited large object's segments, unless that was forked too.
///
/// Swift clients delete the segments that they find in a manifest, and the parent still needs these. Through the alias
/// they can be read, and their deletion does nothing.
package enum SharedSegments {
    /// No snapshot can have this name.
    private static let suffix = Array("--at-_shared".utf8)

    static func alias(of container: [UInt8]) -> [UInt8] { container + suffix }

    /// `nil` unless the name is an alias.
    package static func container(ofAlias name: [UInt8]) -> [UInt8]? {
        guard name.last == suffix.last, name.count > suffix.count, name.suffix(suffix.count).elementsEqual(suffix)
        else { return nil }
        return name.dropLast(suffix.count)
    }

    /// An `X-Object-Manifest` without its alias, which clients send back when they change an object's metadata.
    package static func stored(_ prefix: [UInt8]) -> [UInt8] {
        let alias = Array(prefix.prefix { $0 != UInt8(ascii: "/") })
        return container(ofAlias: alias).map { $0 + prefix.dropFirst(alias.count) } ?? prefix
    }

    /// A static manifest with aliases for the containers that it shares.
    static func shown(_ manifest: [UInt8], of head: ObjectHead) -> [UInt8] {
        let others = Set(LeftSegments.objects(in: manifest)?.map(\.container) ?? []).filter(head.sharesSegments)
        return others.reduce(manifest) { StaticManifest.moving($0, from: $1, to: alias(of: $1)) }
    }
}
