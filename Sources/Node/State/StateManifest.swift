import Access
import Daemon
import JSON
import LocalNode

/// The head of a copy of a node's state: whose it is, how new, and its files. See `Documentation/formats/node-state.md`.
struct StateManifest: Sendable {
    let clusterID: String
    let hashPrefix: String
    let hashSuffix: String
    let node: String
    /// Where the node has run. Version 1.0 does not record it.
    let dataDirectory: String?
    let sequence: Int
    let mapVersion: UInt64
    let keyID: String
    /// Of the recovery keys that this one has replaced.
    let formerKeyIDs: [String]
    /// The files that need no key.
    let clear: [String: StateContent]
    private let head: [UInt8]
    private let sealed: [UInt8]

    static let name = "manifest"
    private static let version = 1
    private static let maxLength = 32 << 20
    private static let newline = UInt8(ascii: "\n")

    /// `nil` if it is missing, damaged or of another version.
    init?(in folder: String) {
        guard let bytes = try? AtomicFile.read("\(folder)/\(Self.name)", limit: Self.maxLength) else { return nil }
        let lines = bytes.split(separator: Self.newline).map { Array($0) }
        guard lines.count == 3, lines[2] == Self.checksum(lines[0], lines[1]),
            let json = try? JSONValue(parsing: lines[0]), json["version"]?.integer == Self.version,
            let clusterID = json["cluster_id"]?.string, let node = json["node"]?.string,
            let hashPrefix = json["hash_prefix"]?.string, let hashSuffix = json["hash_suffix"]?.string,
            let sequence = json["sequence"]?.integer, StateRecord.sequences.contains(sequence),
            let mapVersion = json["map_version"]?.integer, mapVersion >= 0,
            let keyID = json["key_id"]?.string, ByteText.bytes(hex: keyID.utf8) != nil,
            let clear = Self.files(in: json["files"]), let sealed = ByteText.bytes(base64: lines[1])
        else { return nil }
        self.clusterID = clusterID
        self.hashPrefix = hashPrefix
        self.hashSuffix = hashSuffix
        self.node = node
        dataDirectory = json["data_directory"]?.string
        self.sequence = sequence
        self.mapVersion = UInt64(mapVersion)
        self.keyID = keyID
        self.clear = clear
        self.sealed = sealed
        formerKeyIDs = json["former_key_ids"]?.array?.compactMap { $0.string } ?? []
        head = lines[0]
    }

    /// The encrypted files; `nil` for another key, or if any part of the manifest has been altered.
    func open(with key: RecoveryKey) -> [String: StateContent]? {
        guard key.id == keyID, let plain = try? Self.box(key).open(sealed, context: head) else { return nil }
        return Self.files(in: try? JSONValue(parsing: plain))
    }

    static func encode(_ state: NodeState, sequence: Int) throws -> [UInt8] {
        let identity = state.identity
        let head = JSONValue.object([
            JSONMember("version", .integer(version)), JSONMember("cluster_id", .string(identity.clusterID)),
            JSONMember("hash_prefix", .string(String(decoding: identity.hashPrefix, as: UTF8.self))),
            JSONMember("hash_suffix", .string(String(decoding: identity.hashSuffix, as: UTF8.self))),
            JSONMember("node", .string(state.node)), JSONMember("sequence", .integer(sequence)),
            JSONMember("data_directory", .string(state.dataDirectory)),
            JSONMember("map_version", .integer(Int(state.mapVersion))),
            JSONMember("key_id", .string(identity.recoveryKey.id)),
            JSONMember("former_key_ids", .array(identity.recoveryKeyIDs.dropFirst().map { JSONValue.string($0) })),
            JSONMember("files", json(state.clear)),
        ]).encoded
        let sealed = ByteText.base64(try box(identity.recoveryKey).seal(json(state.sealed).encoded, context: head))
        return [head, sealed, checksum(head, sealed)].flatMap { $0 + [newline] }
    }

    private static func box(_ key: RecoveryKey) -> SealedBox { SealedBox(key: key.keys.derive("manifest")) }

    private static func checksum(_ head: [UInt8], _ sealed: [UInt8]) -> [UInt8] {
        var digest = StreamingSHA256()
        for line in [head, sealed] { digest.update(line + [newline]) }
        return Array(digest.hex.utf8)
    }

    private static func json(_ files: [String: StateFile]) -> JSONValue {
        .object(files.sorted { $0.key < $1.key }.map { JSONMember($0.key, $0.value.content.json) })
    }

    /// Leaves out what is no state of a node, so that a disk cannot name files outside the data directory.
    private static func files(in json: JSONValue?) -> [String: StateContent]? {
        guard case .object(let members)? = json else { return nil }
        var files: [String: StateContent] = [:]
        for member in members where DataFile.wayBack(of: member.name) == .disks {
            guard let content = StateContent(json: member.value) else { return nil }
            files[member.name] = content
        }
        return files
    }
}

extension ClusterIdentity {
    /// That of the recovery key, and then those of the former keys.
    var recoveryKeyIDs: [String] { ([key] + formerKeys).map { RecoveryKey(clusterKey: $0).id } }
}
