import Daemon
package import Ring
import StorageWire

/// Why bytes are not a cluster map.
package struct ClusterMapError: Error, Equatable, Sendable, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }

    /// Of a format that this program does not know.
    static func otherFormat(_ what: String, _ found: UInt8, known: UInt8) -> ClusterMapError {
        let writer = found > known ? "a newer" : "an older"
        return ClusterMapError(
            "\(what) has format \(found), and this program knows \(known): \(writer) ringfort wrote it. Start that one")
    }
}

extension ClusterMap {
    private static let magic = Array("RFMAP".utf8)
    /// The older formats only lack members of the newest one.
    private static let firstFormat: UInt8 = 1
    private static let format: UInt8 = 6

    /// The map as it travels and lies on disk: `Documentation/formats/cluster-map.md`.
    package func encoded() -> [UInt8] {
        var bytes = Self.magic + [Self.format]
        bytes.append(block: metadata.encoded)
        for builder in builders.all { bytes.append(block: BuilderFile.encode(builder)) }
        if let previous {
            for ring in previous.all { bytes.append(block: RingFile.encode(ring)) }
        }
        return bytes
    }

    /// Refuses a map that cannot travel, or that leaves no room for the removal of a node.
    ///
    /// - Parameter bytes: of `encoded`.
    package func checkSize(_ bytes: Int, isAddition: Bool) throws(MapRefusal) {
        // Rings and previous rings with two bytes for each replica, which no longer compress after many changes.
        let worst = builders.all.reduce(0) { $0 + Int(Double($1.partitionCount) * (5 * $1.replicas + 2)) + 40 * devices.count }
        let needed = isAddition ? max(bytes, worst + metadata.encoded.count) : bytes
        guard needed <= DecidedMap.maximumValue else {
            throw MapRefusal(
                "the cluster map could grow to \(needed) bytes, but the maximum is \(DecidedMap.maximumValue): remove a storage policy")
        }
    }

    /// Reads a map. Whatever the bytes are, the result is a sound map or an error.
    package init(decoding bytes: [UInt8]) throws(ClusterMapError) {
        var reader = BlockReader(bytes)
        guard try reader.take(Self.magic.count) == Self.magic else { throw ClusterMapError("not a cluster map") }
        let format = try reader.take(1)[0]
        guard (Self.firstFormat...Self.format).contains(format) else {
            throw .otherFormat("the cluster map", format, known: Self.format)
        }
        let text = try reader.block()
        let object: JSONObject = try Self.reading { try JSONValue(parsing: text).read() }
        let policies = try Self.reading { try MapPolicy.all(in: object) }
        let rings = policies.count + 2
        let builders = try reader.blocks(rings) { bytes throws(BuilderFileError) in try BuilderFile.decode(bytes) }
        let previous =
            reader.isAtEnd
            ? [] : try reader.blocks(rings) { bytes throws(RingFileError) in try RingFile.decode(bytes) }
        guard reader.isAtEnd else { throw ClusterMapError("the cluster map is damaged: bytes are left over") }
        guard let builders = PerRing(all: builders) else { throw ClusterMapError("the cluster map lacks rings") }
        self = try Self.reading {
            try ClusterMap(object, policies: policies, builders: builders, previous: PerRing(all: previous))
        }
    }

    private static func reading<Value>(_ read: () throws -> Value) throws(ClusterMapError) -> Value {
        do { return try read() } catch { throw ClusterMapError("the cluster map is damaged: \(error)") }
    }

    private init(
        _ object: JSONObject, policies: [MapPolicy], builders: PerRing<RingBuilder>, previous: PerRing<Ring>?
    ) throws {
        let nextDevice: Int = try object["next_device", where: { (0...Limit.devices).contains($0) }]
        var nodes: [MapNode] = try object["nodes"]
        let nodeIDs = Set(nodes.map(\.id))
        guard nodes.count <= Limit.nodes, nodeIDs.count == nodes.count else { throw object.invalid("nodes") }
        // Maps of before have no numbers.
        if Set(nodes.map(\.number)).count < nodes.count { for index in nodes.indices { nodes[index].number = index } }
        let devices: [MapDevice] = try object["devices"]
        guard devices.allSatisfy({ $0.id < nextDevice && nodeIDs.contains($0.node) }),
            Set(devices.map(\.id)).count == devices.count
        else { throw object.invalid("devices") }
        try self.init(
            version: object["version", where: { $0 > 0 }], clusterID: object["cluster_id"], nodes: nodes,
            devices: devices, nextDevice: nextDevice, policies: policies, builders: builders, previous: previous,
            usedTokens: object["used_tokens", default: []], recentChanges: object["recent_changes", default: []],
            encryptsLinks: object["encryption", default: false],
            settings: object.has("settings") ? object.settings() : [:])
        try listingReplicas.read(object)
        if let text = settings.removeValue(forKey: Self.formatsSetting) {
            guard let level = Int(text) else { throw object.invalid("settings.\(Self.formatsSetting)") }
            finishedFormats = FormatLevel(rawValue: level)
        }
    }

    private var storedSettings: [String: String] {
        var stored = settings
        stored[Self.formatsSetting] = finishedFormats.map { "\($0.rawValue)" }
        return stored
    }

    private var metadata: JSONValue {
        JSONValue(omittingNil: [
            "version": version, "cluster_id": clusterID, "nodes": nodes.map(\.json), "devices": devices.map(\.json),
            "next_device": nextDevice, "used_tokens": usedTokens, "recent_changes": recentChanges,
            "encryption": encryptsLinks, "policies": policies.map(\.json),
            "settings": storedSettings.isEmpty ? nil : storedSettings,
        ]).merging(listingReplicas.json)
    }
}

extension MapPolicy {
    /// Maps of before have none: they have the first one.
    fileprivate static func all(in object: JSONObject) throws -> [MapPolicy] {
        let policies: [MapPolicy] = try object["policies", default: [.first]]
        guard (1...ClusterMap.Limit.policies).contains(policies.count), policies.count(where: \.isDefault) == 1
        else { throw object.invalid("policies") }
        return policies
    }
}

// The members that maps and their changes share, with their limits.
extension JSONObject {
    func settings() throws -> [String: String] { try self["settings", where: { $0.keys.allSatisfy(MapNode.isName) }] }
    func host() throws -> String { try self["host", where: { (1...ClusterMap.Limit.host).contains($0.utf8.count) }] }
    func storagePort() throws -> Int { try self["storage_port", where: { (1...65_535).contains($0) }] }
    func apiPort() throws -> Int { try self["api_port", where: { (0...65_535).contains($0) }] }
    func devicePath() throws -> String { try self["path", where: MapDevice.isPath] }
    func weight() throws -> Double { try self["weight", where: { $0 >= 0 && $0.isFinite }] }
}

extension MapNode: Decodable {
    package var json: JSONValue {
        JSONValue(omittingNil: [
            "id": id, "name": name, "host": host, "storage_port": storagePort, "api_port": apiPort, "role": role,
            "region": region, "zone": zone, "state": state, "number": number, "cloud_database": cloudDatabase?.text,
            "control_role": controlRole, "maintenance": isInMaintenance.ifSet,
            "wire": wireVersion > 0 ? wireVersion : nil, "format_level": joinsWith?.rawValue,
        ])
    }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        try self.init(
            id: object["id", where: { $0.utf8.count == 32 }], name: object["name", where: Self.isName],
            host: object.host(), storagePort: object.storagePort(), apiPort: object.apiPort(), role: object["role"],
            region: object["region", where: { $0 >= 0 }], zone: object["zone", where: { $0 >= 0 }],
            state: object["state"], number: object["number", default: 0])
        guard (0..<ClusterMap.Limit.nodes).contains(number) else { throw object.invalid("number") }
        if object.has("cloud_database") { cloudDatabase = try object.parse("cloud_database", with: CloudDatabase.init) }
        controlRole = try object["control_role"]
        isInMaintenance = try object["maintenance", default: false]
        wireVersion = try object["wire", default: 0]
        joinsWith = try (object["format_level"] as Int?).map { FormatLevel(rawValue: $0) }
    }

    /// Whether a text can name a node or a device: 1 to 64 letters, digits, `.`, `-` and `_`.
    package static func isName(_ text: String) -> Bool {
        (1...ClusterMap.Limit.name).contains(text.utf8.count)
            && text.utf8.allSatisfy { byte in
                switch byte {
                case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                    UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "."), UInt8(ascii: "-"), UInt8(ascii: "_"):
                    true
                default: false
                }
            }
    }
}

extension MapDevice: Decodable {
    package var json: JSONValue {
        JSONValue(fields: ["id": id, "node": node, "name": name, "path": path, "weight": weight, "state": state])
            .merging(disk.json).merging(JSONValue(omittingNil: ["replaced_in": replacedIn]))
    }

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        try self.init(
            id: object["id", where: { (0..<ClusterMap.Limit.devices).contains($0) }], node: object["node"],
            name: object["name", where: MapNode.isName], path: object.devicePath(), weight: object.weight(),
            state: object["state"])
        disk = try DiskFacts(object)
        replacedIn = try object["replaced_in"]
    }

    static func isPath(_ text: String) -> Bool { (1...ClusterMap.Limit.path).contains(text.utf8.count) }
}

/// Bytes with a 32-bit length before them, one after the other.
struct BlockReader {
    private let bytes: [UInt8]
    private var position = 0

    init(_ bytes: [UInt8]) { self.bytes = bytes }

    var isAtEnd: Bool { position == bytes.count }

    mutating func take(_ count: Int) throws(ClusterMapError) -> [UInt8] {
        guard count <= bytes.count - position else { throw ClusterMapError("the cluster map is cut off") }
        defer { position += count }
        return Array(bytes[position..<position + count])
    }

    mutating func block() throws(ClusterMapError) -> [UInt8] {
        try take(try take(4).reduce(0) { $0 << 8 | Int($1) })
    }

    mutating func blocks<Value, Failure: Error>(
        _ count: Int, _ decode: ([UInt8]) throws(Failure) -> Value
    ) throws(ClusterMapError) -> [Value] {
        var values: [Value] = []
        for _ in 0..<count {
            let bytes = try block()
            do { values.append(try decode(bytes)) } catch { throw ClusterMapError("\(error)") }
        }
        return values
    }
}

extension [UInt8] {
    mutating func append(block: [UInt8]) {
        let count = UInt32(block.count)
        for shift in [24, 16, 8, 0] as [UInt32] { append(UInt8(truncatingIfNeeded: count >> shift)) }
        append(contentsOf: block)
    }
}
