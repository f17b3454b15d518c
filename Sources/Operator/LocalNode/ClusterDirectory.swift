package import Access
package import Daemon
import Glibc
package import Ring

/// What makes a cluster one: its id, the key its nodes share, and the secret ends of every hashed path.
package struct ClusterIdentity: Sendable {
    package var clusterID: String
    package var key: [UInt8]
    package var hashPrefix: [UInt8]
    package var hashSuffix: [UInt8]
    /// The keys that the store has used while it ran without its recovery key.
    package var formerKeys: [[UInt8]] = []
    /// 0 for the store's original key, and higher for each one that a start without the recovery key has made.
    package var keyGeneration = 0
    /// The last finished upgrade that the node had seen when this was read.
    package internal(set) var finishedFormats: FormatLevel?
    /// `key`, encrypted with a `WrappingKey`.
    var wrappedKey: [UInt8]?

    package init(clusterID: String, key: [UInt8], hashPrefix: [UInt8], hashSuffix: [UInt8]) {
        self.clusterID = clusterID
        self.key = key
        self.hashPrefix = hashPrefix
        self.hashSuffix = hashSuffix
    }

    /// What a process without a cluster map may write.
    package var formats: FormatLevel { finishedFormats ?? .release1 }
    package var accessKey: ClusterKey { ClusterKey(secret: key, former: formerKeys.map { ClusterKey(secret: $0) }) }
    package var hasher: PathHasher { PathHasher(prefix: hashPrefix, suffix: hashSuffix) }
}

extension ClusterIdentity {
    /// With the key: a secret.
    package var json: JSONValue { encode(version: Self.version, keys: plainMembers) }

    /// The contents of `cluster.json`.
    package var stored: [UInt8] {
        get throws {
            let keys = try wrappedKey.map { try wrappedMembers($0) } ?? plainMembers
            return encode(version: finishedFormats?.rawValue ?? Self.version, keys: keys).encoded
        }
    }

    private var plainMembers: JSONValue {
        let former = formerKeys.isEmpty ? nil : formerKeys.map(Self.hex)
        return JSONValue(omittingNil: ["key": Self.hex(key), "former_keys": former])
    }

    static func hex(_ bytes: [UInt8]) -> String { String(decoding: ByteText.hex(bytes), as: UTF8.self) }

    private func encode(version: Int, keys: JSONValue) -> JSONValue {
        let rest = JSONValue(omittingNil: [
            "hash_prefix": String(decoding: hashPrefix, as: UTF8.self),
            "hash_suffix": String(decoding: hashSuffix, as: UTF8.self),
            "key_generation": keyGeneration > 0 ? keyGeneration : nil,
        ])
        return JSONValue(fields: ["version": version, "cluster_id": clusterID]).merging(keys).merging(rest)
    }

    static let version = 1

    /// `nil` when it is not of a known version, or is wrapped and none of `keys` opens it.
    /// Throws `InvalidValue` if it is damaged.
    package init?(json: JSONValue, unwrappingWith keys: [ClusterKey] = []) throws {
        let object: JSONObject = try json.read()
        let version: Int = try object["version"]
        let isWrapped = object.has("wrapped_key")
        guard Self.knows(version),
            let (key, former) = try isWrapped ? Self.unwrapKeys(in: object, with: keys) : Self.plainKeys(in: object)
        else { return nil }
        try self.init(
            clusterID: object["cluster_id"], key: key, hashPrefix: Array((object["hash_prefix"] as String).utf8),
            hashSuffix: Array((object["hash_suffix"] as String).utf8))
        formerKeys = former
        if isWrapped { wrappedKey = try object.hex("wrapped_key") }
        keyGeneration = try object["key_generation", default: 0]
        if version != Self.version { finishedFormats = FormatLevel(rawValue: version) }
    }

    private static func plainKeys(in object: JSONObject) throws -> (key: [UInt8], former: [[UInt8]]) {
        let former = try object["former_keys", default: [String]()].map { text in
            guard let key = ByteText.bytes(hex: text.utf8) else { throw object.invalid("former_keys") }
            return key
        }
        return (try object.hex("key"), former)
    }

    fileprivate static func knows(_ found: Int) -> Bool {
        found == version || (FormatLevel.release1...FormatLevel.current).contains(FormatLevel(rawValue: found))
    }
}

/// Why a command could not do what it was asked, in words for who typed it.
package struct CommandError: Error, CustomStringConvertible {
    package let description: String

    package init(_ description: String) { self.description = description }
}

/// The directory that a cluster's rings, secrets and users live in.
///
///     DIR/cluster.json                 id, key, hash prefix and suffix (0600)
///     DIR/users.json                   the v1 users (0600)
///     DIR/member.json                  which node this is, and how it was started (0600)
///     DIR/cluster.map                  nodes, devices and rings, and what this node has promised about them (0600)
///     DIR/{account,container,object}.ring.gz, .builder
///     DIR/credentials.env              how to sign in (0600)
///     DIR/ca.pem                       the authority that clients are to trust, with `--tls`
///     DIR/ca-bundle.pem                the same and the machine's authorities, with `--tls` and a public URL
///     DIR/certificate.sealed           this node's certificate and its key, with `--tls` (0600)
///     DIR/node.json                    where the running store can be asked
///     DIR/exports.sock                 where volume exports ask the running node (0600)
///     DIR/storage.sock                 where they read and write its devices (0600)
///     DIR/health.json                  what the running node knows about its cloud
///     DIR/disks.json                   which disk each of its devices was on last
///     DIR/devices/NAME/                the devices of this node
package struct ClusterDirectory: Sendable {
    package let path: String

    package static let certificateName = "certificate.sealed"
    private static let maximumFile = 1 << 20

    package init(_ path: String) { self.path = path }

    package func file(_ name: String) -> String { path + "/" + name }

    /// Makes the directory, and the secrets of a new cluster if it has none.
    package func openOrCreate(wrappingWith wrapping: WrappingKey? = nil) throws -> ClusterIdentity {
        try Self.makeDirectory(path)
        if let identity = try load() { return identity }
        try refuseVolume()
        // Another identity would make everything that is there unreadable.
        guard Glibc.access(file("users.json"), F_OK) != 0 else {
            throw CommandError("\(file("cluster.json")) is missing, but users.json exists: restore the file")
        }
        // The others may count on this node already.
        guard Glibc.access(file("member.json"), F_OK) != 0 else {
            throw CommandError(
                "\(path) has started to join a cluster: run `ringfort join` again, or use another directory for a new store"
            )
        }
        var identity = ClusterIdentity(
            clusterID: String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self),
            key: try RandomBytes.make(32), hashPrefix: ByteText.hex(try RandomBytes.make(16)),
            hashSuffix: ByteText.hex(try RandomBytes.make(16)))
        identity.finishedFormats = .current
        if let wrapping { try identity.wrap(with: wrapping) }
        try write(identity)
        return identity
    }

    package func write(_ identity: ClusterIdentity) throws {
        try AtomicFile.write(identity.stored, to: file("cluster.json"), mode: 0o600)
    }

    /// The identity of a cluster that must be there.
    package func open() throws -> ClusterIdentity {
        guard let identity = try load() else {
            try refuseVolume()
            throw CommandError(
                "\(path) is not the data directory of a node. Name the one that `ringfort up` or `ringfort join` was started with"
            )
        }
        return identity
    }

    /// The identity of the cluster, `nil` when there is none yet.
    package func load() throws -> ClusterIdentity? {
        guard let bytes = try AtomicFile.read(file("cluster.json"), limit: Self.maximumFile) else { return nil }
        let json: JSONValue
        do { json = try JSONValue(parsing: bytes) } catch { throw CommandError("\(file("cluster.json")): \(error)") }
        if !ClusterIdentity.knows(json["version"]?.integer ?? 0) {
            try json.requireVersion(FormatLevel.current.rawValue, of: file("cluster.json"))
        }
        let keys = try json["wrapped_key"] == nil ? [] : WrappingKey.openers()
        let identity: ClusterIdentity?
        do { identity = try ClusterIdentity(json: json, unwrappingWith: keys) } catch {
            throw CommandError("\(file("cluster.json")) is damaged: \(error)")
        }
        guard let identity else { throw WrappingKey.missing(for: file("cluster.json")) }
        return identity
    }

    package func users(_ identity: ClusterIdentity) -> UserStore {
        UserStore(path: file("users.json"), clusterKey: identity.accessKey)
    }

    package func hasRing(_ name: String) -> Bool { access(file("\(name).ring.gz"), F_OK) == 0 }

    package func ring(_ name: String) throws -> Ring {
        let path = file("\(name).ring.gz")
        guard let bytes = try AtomicFile.read(path, limit: RingFile.Limit.fileBytes) else {
            throw CommandError(
                "there is no ring \(path): create one with `ringfort ring create` and `ringfort ring rebalance`")
        }
        do { return try RingFile.decode(bytes) } catch { throw CommandError("\(path): \(error)") }
    }

    /// Throws where a new device can't be in a folder, which is made if it is missing.
    package static func expectUsable(_ folder: String) throws {
        guard folder.hasPrefix("/") else { throw CommandError("\(folder) is not an absolute path") }
        try refuseMinIOData(in: folder)
        var above = ""
        for part in folder.split(separator: "/") {
            above += "/" + part
            guard Glibc.access(above + "/device.json", F_OK) != 0 else {
                let label = DeviceLabel.read(in: above).map { " (\($0.description()))" } ?? ""
                throw CommandError(
                    "\(above) belongs to a current or former device\(label). If a node's disk has moved there, run "
                        + "`ringfort device set-path` on that node. If that has lost its data directory, start it "
                        + "with --recovery-key-file. Otherwise choose another directory, or move its contents aside")
            }
        }
        try makeDirectory(folder)
        let probe = "\(folder)/.ringfort-probe"
        let descriptor = Glibc.open(probe, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else {
            throw CommandError("cannot write to \(folder): \(String(cString: strerror(errno)))")
        }
        close(descriptor)
        unlink(probe)
    }

    package static func makeDirectory(_ path: String) throws {
        var made = ""
        for part in path.split(separator: "/", omittingEmptySubsequences: true) {
            made += (made.isEmpty && !path.hasPrefix("/") ? "" : "/") + part
            if mkdir(made, 0o700) != 0, errno != EEXIST {
                throw CommandError("cannot create the directory \(made): \(String(cString: strerror(errno)))")
            }
        }
    }
}

extension JSONValue {
    /// Refuses a file of a format that this program does not know.
    ///
    /// - Parameter known: the only one that it does.
    package func requireVersion(_ known: Int, of path: String) throws {
        guard let found = self["version"]?.integer else {
            let problem = self["version"] == nil ? "it has no version" : "'version' is not of type 'integer'"
            throw CommandError("\(path) is damaged: \(problem)")
        }
        guard found != known else { return }
        let writer = found > known ? "a newer" : "an older"
        throw CommandError(
            "\(path) has format \(found), and this program knows \(known): \(writer) ringfort wrote it. Start that one")
    }
}

extension CommandError {
    /// The system's words for an error number.
    package static func systemText(_ code: Int32) -> String { String(cString: strerror(code)) }
}
