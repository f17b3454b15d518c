import ClusterMap
import Daemon
import Glibc
import JSON
import LocalNode
package import Proxy

/// The files of a data directory that its disks carry, as they were at the last `refresh`.
struct NodeState: Sendable {
    let identity: ClusterIdentity
    let node: String
    /// Absolute, and without symbolic links.
    let dataDirectory: String
    private(set) var mapVersion: UInt64 = 0
    private(set) var nodeCount = 1
    /// What is needed to find objects. The map and the options are also here, without their secrets.
    private(set) var clear: [String: StateFile] = [:]
    private(set) var sealed: [String: StateFile] = [:]

    private let directory: ClusterDirectory
    private let coder: PieceCoder
    /// The inode, the size and the time of change of each file.
    private var stamps: [String: [Int]] = [:]
    private var missingSince: [String: ContinuousClock.Instant] = [:]

    /// A node never removes these.
    static let essentialFiles = ["users.json", "member.json", "cluster.map", "cluster.json"]
    /// Each is kept open.
    private static let maxFiles = 500
    /// A removal counts only after this time, in which the loss of the whole directory would show.
    private static let removalDelay = Duration.seconds(1)
    private static let clearOptions: Set = [
        "version", "node", "listen", "advertise", "port", "storage_port", "cloud_port", "tls", "public_url",
        "cloud_public_url", "trusted_proxies", "access_log", "metrics_token_digest", "public_metrics", "left_open",
    ]

    init(_ directory: ClusterDirectory, identity: ClusterIdentity, node: String) {
        self.directory = directory
        self.identity = identity
        self.node = node
        dataDirectory = directory.resolved(".")
        coder = PieceCoder(identity.recoveryKey)
    }

    /// Reads the files that have changed, and returns whether there were any. After an error it is unchanged.
    mutating func refresh(now: ContinuousClock.Instant) throws -> Bool {
        var next = self
        let names = try directory.stateFiles()
        guard names.count <= Self.maxFiles else { throw CommandError("there are over \(Self.maxFiles) files to copy") }
        // A node that has just joined may have no users yet.
        for name in Self.essentialFiles where !names.contains(name) && (name != "users.json" || stamps[name] != nil) {
            throw CommandError("\(directory.file(name)) is missing")
        }
        for name in names {
            try next.read(name)
            next.missingSince[name] = nil
        }
        for name in stamps.keys where !names.contains(name) {
            let since = missingSince[name] ?? now
            let isGone = since.duration(to: now) >= Self.removalDelay
            next.missingSince[name] = isGone ? nil : since
            guard isGone else { continue }
            next.stamps[name] = nil
            next.clear[name] = nil
            next.sealed[name] = nil
        }
        let isChanged = next.contents != contents
        self = next
        return isChanged
    }

    private var contents: [[String: StateContent]] { [clear, sealed].map { files in files.mapValues { $0.content } } }

    private mutating func read(_ name: String) throws {
        let path = directory.file(name)
        var facts = stat()
        try FileError.check("stat", path) { stat(path, &facts) }
        let stamp = [Int(truncatingIfNeeded: facts.st_ino), facts.st_size, facts.st_ctim.tv_sec, facts.st_ctim.tv_nsec]
        guard stamps[name] != stamp else { return }
        stamps[name] = stamp
        guard name != "disks.json", name != "host.json", !name.hasSuffix(".ring.gz") else {
            clear[name] = try StateFile(path: path, coder: .clear)
            return
        }
        let previous = name == "users.json" ? sealed[name]?.content : nil
        sealed[name] = try StateFile(path: path, coder: coder, previous: previous)
        switch name {
        case "cluster.json":
            guard try directory.open().key == identity.key else { throw CommandError("\(path) has been replaced") }
        case "member.json":
            let json = try JSONValue(parsing: AtomicFile.read(path, limit: DataFile.maxLength) ?? [])
            guard case .object(let members) = json else { throw CommandError("\(path) is damaged") }
            clear[name] = try StateFile(
                clear: JSONValue.object(members.filter { Self.clearOptions.contains($0.name) }).encoded)
        case "cluster.map":
            let stored = try MapFile(path: path).current
            guard stored.version != mapVersion else { return }
            var map = try ClusterMap(decoding: stored.value)
            map.settings = map.settings.filter { !Setting.needsRecoveryKey($0.key) }
            map.usedTokens = []
            clear[name] = try StateFile(clear: map.encoded())
            (mapVersion, nodeCount) = (map.version, map.nodes.count)
        default: break
        }
    }
}

extension Setting {
    /// Whether the value may hold a password or a token.
    package var mayHoldSecret: Bool { [.broker, .realms, .targets, .destination, .url].contains(form) }

    /// Whether a setting is left out of the map that the disks carry in the clear, as are all unknown ones.
    static func needsRecoveryKey(_ name: String) -> Bool {
        // `sync.current` is invalid without the realms.
        if let setting = Setting(rawValue: name) { return setting.mayHoldSecret || setting == .syncCurrent }
        // A remote's credentials are encrypted with the cluster key.
        let prefixes = [TrafficRules.settingPrefix, RequiredEncryption.settingPrefix, Remote.settingPrefix]
        return !prefixes.contains { name.hasPrefix($0) }
    }
}
