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
            let sealed = ByteText.bytes(base64: lines[1])
        else { return nil }
        try? self.init(head: lines[0], sealed: sealed)
    }

    private init(head: [UInt8], sealed: [UInt8]) throws {
        let object = try JSONFile(Self.name, version: Self.version).decode(JSONObject.self, from: head)
        clusterID = try object["cluster_id"]
        hashPrefix = try object["hash_prefix"]
        hashSuffix = try object["hash_suffix"]
        node = try object["node"]
        dataDirectory = try object["data_directory"]
        sequence = try object["sequence", where: { StateRecord.sequences.contains($0) }]
        mapVersion = try object["map_version"]
        keyID = try object["key_id", where: { ByteText.bytes(hex: $0.utf8) != nil }]
        formerKeyIDs = try object["former_key_ids", default: []]
        clear = Self.files(in: try object["files"])
        self.head = head
        self.sealed = sealed
    }

    /// The encrypted files; `nil` for another key, or if any part of the manifest has been altered.
    func open(with key: RecoveryKey) -> [String: StateContent]? {
        guard key.id == keyID, let plain = try? Self.box(key).open(sealed, context: head) else { return nil }
        return try? Self.files(in: JSONValue(parsing: plain).read())
    }

    static func encode(_ state: NodeState, sequence: Int) throws -> [UInt8] {
        let identity = state.identity
        let head = JSONValue(fields: [
            "version": version, "cluster_id": identity.clusterID,
            "hash_prefix": String(decoding: identity.hashPrefix, as: UTF8.self),
            "hash_suffix": String(decoding: identity.hashSuffix, as: UTF8.self), "node": state.node,
            "sequence": sequence, "data_directory": state.dataDirectory, "map_version": state.mapVersion,
            "key_id": identity.recoveryKey.id, "former_key_ids": Array(identity.recoveryKeyIDs.dropFirst()),
            "files": state.clear.mapValues(\.content),
        ]).encoded
        let files = ValueEncoder.encode(state.sealed.mapValues(\.content)).encoded
        let sealed = ByteText.base64(try box(identity.recoveryKey).seal(files, context: head))
        return [head, sealed, checksum(head, sealed)].flatMap { $0 + [newline] }
    }

    private static func box(_ key: RecoveryKey) -> SealedBox { SealedBox(key: key.keys.derive("manifest")) }

    private static func checksum(_ head: [UInt8], _ sealed: [UInt8]) -> [UInt8] {
        var digest = StreamingSHA256()
        for line in [head, sealed] { digest.update(line + [newline]) }
        return Array(digest.hex.utf8)
    }

    /// Leaves out what is no state of a node, so that a disk cannot name files outside the data directory.
    private static func files(in named: [String: StateContent]) -> [String: StateContent] {
        named.filter { DataFile.wayBack(of: $0.key) == .disks }
    }
}

extension ClusterIdentity {
    /// That of the recovery key, and then those of the former keys.
    var recoveryKeyIDs: [String] { ([key] + formerKeys).map { RecoveryKey(clusterKey: $0).id } }
}
