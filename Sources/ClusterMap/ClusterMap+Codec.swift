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
        let json: JSONValue
        let text = try reader.block()
        do { json = try JSONValue(parsing: text) } catch {
            throw ClusterMapError("the cluster map is damaged: \(error)")
        }
        let policies = try MapPolicy.all(in: json)
        let rings = policies.count + 2
        let builders = try reader.blocks(rings) { bytes throws(BuilderFileError) in try BuilderFile.decode(bytes) }
        let previous =
            reader.isAtEnd
            ? [] : try reader.blocks(rings) { bytes throws(RingFileError) in try RingFile.decode(bytes) }
        guard reader.isAtEnd else { throw ClusterMapError("the cluster map is damaged: bytes are left over") }
        guard let builders = PerRing(all: builders) else { throw ClusterMapError("the cluster map lacks rings") }
        try self.init(json, policies: policies, builders: builders, previous: PerRing(all: previous))
    }

    private init(
        _ json: JSONValue, policies: [MapPolicy], builders: PerRing<RingBuilder>, previous: PerRing<Ring>?
    ) throws(ClusterMapError) {
        guard let version = json["version"]?.integer, version > 0, let clusterID = json["cluster_id"]?.string,
            let nextDevice = json["next_device"]?.integer, (0...Limit.devices).contains(nextDevice)
        else { throw ClusterMapError("the cluster map lacks version, cluster_id or next_device") }
        var nodes: [MapNode] = []
        for value in json["nodes"]?.array ?? [] {
            guard let node = MapNode(json: value) else { throw ClusterMapError("the cluster map has a broken node") }
            nodes.append(node)
        }
        // Maps of before have no numbers.
        if Set(nodes.map(\.number)).count < nodes.count { for index in nodes.indices { nodes[index].number = index } }
        var devices: [MapDevice] = []
        let nodeIDs = Set(nodes.map(\.id))
        for value in json["devices"]?.array ?? [] {
            guard let device = MapDevice(json: value), device.id < nextDevice,
                nodeIDs.contains(device.node)
            else { throw ClusterMapError("the cluster map has a broken device") }
            devices.append(device)
        }
        guard nodes.count <= Limit.nodes, Set(nodes.map(\.id)).count == nodes.count,
            Set(devices.map(\.id)).count == devices.count
        else { throw ClusterMapError("the cluster map has too many nodes, or one twice") }
        var used: [UsedToken] = []
        for value in json["used_tokens"]?.array ?? [] { used.append(try UsedToken(json: value)) }
        self.init(
            version: UInt64(version), clusterID: clusterID, nodes: nodes, devices: devices, nextDevice: nextDevice,
            policies: policies, builders: builders, previous: previous, usedTokens: used,
            recentChanges: (json["recent_changes"]?.array ?? []).compactMap(\.string),
            encryptsLinks: json["encryption"] == .bool(true), settings: try [String: String].settings(in: json))
        try listingReplicas.read(json)
        if let text = settings.removeValue(forKey: Self.formatsSetting) {
            guard let level = Int(text) else { throw ClusterMapError("the cluster map has a broken format level") }
            finishedFormats = FormatLevel(rawValue: level)
        }
    }

    private var storedSettings: [String: String] {
        var stored = settings
        stored[Self.formatsSetting] = finishedFormats.map { "\($0.rawValue)" }
        return stored
    }

    private var metadata: JSONValue {
        .object(
            [
                JSONMember("version", .integer(Int(version))), JSONMember("cluster_id", .string(clusterID)),
                JSONMember("nodes", .array(nodes.map(\.json))), JSONMember("devices", .array(devices.map(\.json))),
                JSONMember("next_device", .integer(nextDevice)),
                JSONMember("used_tokens", .array(usedTokens.map(\.json))),
                JSONMember("recent_changes", .array(recentChanges.map { .string($0) })),
                JSONMember("encryption", .bool(encryptsLinks)),
                JSONMember("policies", .array(policies.map(\.json))),
            ] + (storedSettings.isEmpty ? [] : [JSONMember("settings", storedSettings.json)]) + listingReplicas.members)
    }
}

extension MapPolicy {
    /// Maps of before have none: they have the first one.
    fileprivate static func all(in json: JSONValue) throws(ClusterMapError) -> [MapPolicy] {
        guard let values = json["policies"]?.array else { return [.first] }
        let policies = values.compactMap { MapPolicy(json: $0) }
        guard policies.count == values.count, (1...ClusterMap.Limit.policies).contains(policies.count),
            policies.count(where: \.isDefault) == 1
        else { throw ClusterMapError("the cluster map has a broken storage policy") }
        return policies
    }
}

extension UsedToken {
    fileprivate var json: JSONValue {
        .object([JSONMember("id", .string(id)), JSONMember("expiry", .integer(expiry)), JSONMember("node", .string(node))])
    }

    fileprivate init(json: JSONValue) throws(ClusterMapError) {
        guard let id = json["id"]?.string, let expiry = json["expiry"]?.integer, let node = json["node"]?.string
        else { throw ClusterMapError("the cluster map has a broken token") }
        self.init(id: id, expiry: expiry, node: node)
    }
}

extension [String: String] {
    fileprivate static func settings(in json: JSONValue) throws(ClusterMapError) -> [String: String] {
        guard let value = json["settings"] else { return [:] }
        guard let settings = [String: String](settings: value) else {
            throw ClusterMapError("the cluster map has a broken setting")
        }
        return settings
    }

    /// Settings by their names, in order: the same ones are the same bytes.
    package var json: JSONValue { .object(sorted { $0.key < $1.key }.map { JSONMember($0.key, .string($0.value)) }) }

    /// `nil` when something is no setting.
    init?(settings json: JSONValue) {
        guard case .object(let members) = json else { return nil }
        self.init()
        for member in members {
            guard let value = member.value.string, MapNode.isName(member.name) else { return nil }
            self[member.name] = value
        }
    }
}

extension MapNode {
    package var json: JSONValue {
        .object([
            JSONMember("id", .string(id)), JSONMember("name", .string(name)), JSONMember("host", .string(host)),
            JSONMember("storage_port", .integer(storagePort)), JSONMember("api_port", .integer(apiPort)),
            JSONMember("role", .string(role.rawValue)), JSONMember("region", .integer(region)),
            JSONMember("zone", .integer(zone)), JSONMember("state", .string(state.rawValue)),
            JSONMember("number", .integer(number)),
        ] + cloudMembers)
    }

    private var cloudMembers: [JSONMember] {
        [
            cloudDatabase.map { JSONMember("cloud_database", .string($0.text)) },
            controlRole.map { JSONMember("control_role", .string($0.rawValue)) },
            isInMaintenance ? JSONMember("maintenance", .bool(true)) : nil,
            wireVersion > 0 ? JSONMember("wire", .integer(wireVersion)) : nil,
            joinsWith.map { JSONMember("format_level", .integer($0.rawValue)) },
        ].compactMap { $0 }
    }

    /// `nil` when a member is missing or out of range.
    package init?(json: JSONValue) {
        let number = json["number"]?.integer ?? 0
        guard (0..<ClusterMap.Limit.nodes).contains(number), let id = json["id"]?.string, id.utf8.count == 32,
            let name = json["name"]?.string, Self.isName(name),
            let host = json["host"]?.string, (1...ClusterMap.Limit.host).contains(host.utf8.count),
            let storagePort = json["storage_port"]?.integer, (1...65_535).contains(storagePort),
            let apiPort = json["api_port"]?.integer, (0...65_535).contains(apiPort),
            let role = json["role"]?.string.flatMap({ NodeRole(rawValue: $0) }),
            let region = json["region"]?.integer, region >= 0, let zone = json["zone"]?.integer, zone >= 0,
            let state = json["state"]?.string.flatMap({ PlaceState(rawValue: $0) })
        else { return nil }
        self.init(
            id: id, name: name, host: host, storagePort: storagePort, apiPort: apiPort, role: role, region: region,
            zone: zone, state: state, number: number)
        cloudDatabase = json["cloud_database"]?.string.flatMap { CloudDatabase(text: $0) }
        controlRole = json["control_role"]?.string.flatMap { ControlRole(rawValue: $0) }
        isInMaintenance = json["maintenance"] == .bool(true)
        wireVersion = json["wire"]?.integer ?? 0
        joinsWith = json["format_level"]?.integer.map { FormatLevel(rawValue: $0) }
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

extension MapDevice {
    package var json: JSONValue {
        .object([
            JSONMember("id", .integer(id)), JSONMember("node", .string(node)), JSONMember("name", .string(name)),
            JSONMember("path", .string(path)), JSONMember("weight", .number(weight)),
            JSONMember("state", .string(state.rawValue)),
        ] + disk.members + (replacedIn.map { [JSONMember("replaced_in", .integer(Int(clamping: $0)))] } ?? []))
    }

    /// `nil` when a member is missing or out of range.
    package init?(json: JSONValue) {
        guard let id = json["id"]?.integer, (0..<ClusterMap.Limit.devices).contains(id),
            let node = json["node"]?.string, let name = json["name"]?.string, MapNode.isName(name),
            let path = json["path"]?.string, (1...ClusterMap.Limit.path).contains(path.utf8.count),
            let weight = json["weight"]?.double, weight >= 0, weight.isFinite,
            let state = json["state"]?.string.flatMap({ PlaceState(rawValue: $0) })
        else { return nil }
        self.init(id: id, node: node, name: name, path: path, weight: weight, state: state)
        disk = DiskFacts(json: json)
        replacedIn = json["replaced_in"]?.integer.map { UInt64(clamping: $0) }
    }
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
