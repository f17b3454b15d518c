import Ring
import StorageWire

/// An encoded map as its blocks, each named by its SHA-256. A request carries only the names of a large map's blocks,
/// and the receiver fetches those that it lacks. Most changes leave most blocks as they were.
package struct MapParts: Sendable {
    private static let nameLength = 64
    private static let headerLength = 6

    private let header: [UInt8]
    /// In the order of the blocks.
    package let names: [[UInt8]]
    /// Where the sender of a reference is, as `HOST:PORT`; the map may still have an old address. Empty if unknown.
    package var origin = ""
    package var blocks: [[UInt8]: [UInt8]] = [:]

    package init(splitting value: [UInt8]) throws(ClusterMapError) {
        var reader = BlockReader(value)
        header = try reader.take(Self.headerLength)
        var names: [[UInt8]] = []
        while !reader.isAtEnd {
            let block = try reader.block()
            names.append(Self.name(of: block))
            blocks[names[names.count - 1]] = block
        }
        self.names = names
    }

    /// Without any blocks yet.
    package init(reference: [UInt8]) throws(ClusterMapError) {
        var reader = BlockReader(reference)
        _ = try reader.take(DecidedMap.referenceMagic.count)
        origin = String(decoding: try reader.block(), as: UTF8.self)
        header = try reader.take(Self.headerLength)
        var names: [[UInt8]] = []
        while !reader.isAtEnd, names.count < 2 * ClusterMap.Limit.policies + 5 {
            names.append(try reader.take(Self.nameLength))
        }
        guard reader.isAtEnd else { throw ClusterMapError("the cluster map has too many parts") }
        self.names = names
    }

    package static func name(of block: [UInt8]) -> [UInt8] { sha256Name(of: block) }

    package var reference: [UInt8] {
        var bytes = DecidedMap.referenceMagic
        bytes.append(block: Array(origin.utf8))
        return bytes + header + names.joined()
    }

    /// `nil` while a block is missing.
    package var value: [UInt8]? {
        var value = header
        for name in names {
            guard let block = blocks[name] else { return nil }
            value.append(block: block)
        }
        return value
    }
}
