import Access
import ClusterMap
import Daemon
import Diagnostics
import Glibc
import LocalNode
import Proxy

/// Brings a data directory up to the copies of its state on the disks. It is safe to repeat after a crash.
///
/// The higher version of the map wins, users are merged, and for all other files the higher sequence wins. So neither a
/// wrong clock nor a time under an earlier release, which updates no copies, can take the map or a user back.
struct StateCatchUp {
    let directory: ClusterDirectory
    let identity: ClusterIdentity
    /// Of this node.
    let copies: [StateCopy]
    let replacement: Replacement
    let command: StartCommand

    private static let users = "users.json"

    /// Takes only what the recovery key authenticates.
    func run() throws {
        guard let newest = copies.newest else { return }
        let key = identity.recoveryKey
        guard !newest.manifest.formerKeyIDs.contains(key.id) else {
            throw CommandError(
                "this node has got its original key back since \(directory.path) was in use. Start it on a new data "
                    + "directory, with its disks and \(command.recoveryKey)")
        }
        let record = try StateRecord(directory)
        let readable = copies.filter { $0.manifest.open(with: key) != nil }
        if let own = readable.newest {
            try adopt(own, record)
            try mergeUsers(of: [own] + readable.filter { !$0.isKept }, record)
        }
        var next = record
        next.sequence = readable.map { $0.manifest.sequence }.max() ?? 0
        if next.sequence > record.sequence { try next.write(to: directory) }
    }

    /// Follows `run`. A store that has run without its key may have placed objects by a newer map. Anybody who has had
    /// a disk could have written such a map too, so it needs the operator's word.
    func takeUnverifiedMap(isTrusted: Bool) throws {
        guard let newest = copies.newest, let old = try? directory.storedMap(),
            old.version < newest.manifest.mapVersion
        else { return }
        guard isTrusted else {
            throw CommandError(
                "\(newest.folder) has a newer cluster map that this node's key does not verify. If the store has run "
                    + "with \(command.withoutRecoveryKey) since, start it once more with that. Otherwise the disk "
                    + "has been altered: move \(newest.folder) off it")
        }
        let map = try copies.clearMap(of: newest)
        let files = try newest.manifest.clear.filter { Self.followsMap($0.key) && $0.key != "cluster.map" }.mapValues {
            try copies.read($0, of: newest, .clear)
        }
        try Self.requireSingleNode(map)
        for (name, bytes) in files { try replacement.put(bytes, as: name) }
        try install(map, withSecretsOf: old)
    }

    private static func requireSingleNode(_ map: ClusterMap) throws {
        guard map.nodes.count == 1 else {
            throw CommandError(
                "other nodes have joined since the store was started without its recovery key: remove them first")
        }
    }

    /// The ring files and `disks.json` say what the devices have recorded under a map, so they go with it.
    static func followsMap(_ name: String) -> Bool {
        name == "cluster.map" || name == "disks.json" || name.hasSuffix(".ring.gz") || name.hasSuffix(".builder")
    }

    /// The map's version decides whether to take the files that follow it, and `cluster.json` makes a node.
    static func inWritingOrder(_ names: Set<String>) -> [String] {
        let last = ["cluster.map", "cluster.json"]
        return names.subtracting(last).sorted() + last.filter { names.contains($0) }
    }

    /// A file of a copy that the key opens; `nil` if the copy lacks it.
    func read(_ name: String, of copy: StateCopy) throws -> [UInt8]? {
        let key = identity.recoveryKey
        if let content = copy.manifest.open(with: key)?[name] {
            return try copies.read(content, of: copy, PieceCoder(key))
        }
        return try copy.manifest.clear[name].map { try copies.read($0, of: copy, .clear) }
    }

    /// The names of all files that the copy or the directory has.
    func names(with copy: StateCopy) throws -> Set<String> {
        let sealed = copy.manifest.open(with: identity.recoveryKey) ?? [:]
        return Set(try directory.stateFiles() + directory.builderFiles).union(sealed.keys).union(
            copy.manifest.clear.keys)
    }

    /// Makes a single node's next map from `map` and the settings that it lacks for want of the key.
    func install(_ map: ClusterMap, withSecretsOf old: ClusterMap) throws {
        try Self.requireSingleNode(map)
        var next = map
        next.version += 1
        next.settings.merge(old.settings.filter { Setting.needsRecoveryKey($0.key) }) { own, _ in own }
        try replacement.keep("cluster.map")
        let (version, value) = (next.version, next.encoded())
        _ = try MapFile(path: directory.file("cluster.map")).update { $0.learn(version: version, value) }
    }

    private func adopt(_ copy: StateCopy, _ record: StateRecord) throws {
        let isNewer = copy.manifest.sequence > record.sequence
        let version = (try? MapFile(path: directory.file("cluster.map")))?.current.version ?? copy.manifest.mapVersion
        // With the same version, the newer file has the later votes.
        let takesMap = copy.manifest.mapVersion > version || copy.manifest.mapVersion == version && isNewer
        let taken = try names(with: copy).filter { name in
            if Self.followsMap(name) { return takesMap }
            if NodeState.essentialFiles.contains(name), access(directory.file(name), F_OK) != 0 { return true }
            if name == Self.users { return isNewer && (try? directory.users(identity).load()) == nil }
            return isNewer && !(name == "member.json" && record.keepsOptions)
        }
        guard !taken.isEmpty else { return }
        let files = try Self.inWritingOrder(taken).map { (name: $0, bytes: try read($0, of: copy)) }
        // The directory's age may have come from the time of a file that is about to be replaced.
        try record.write(to: directory)
        if takesMap { try replacement.put([], as: StateRecord.voteHoldMark) }
        for file in files { try replacement.put(file.bytes, as: file.name) }
    }

    private func mergeUsers(of sources: [StateCopy], _ record: StateRecord) throws {
        let (store, key) = (directory.users(identity), identity.recoveryKey)
        // The start reports a file that it cannot read.
        guard let own = try? StateFile(path: store.path, coder: PieceCoder(key)) else { return }
        var seen: Set = [own.content]
        for copy in sources {
            guard let content = copy.manifest.open(with: key)?[Self.users], seen.insert(content).inserted,
                var users = try? store.load()
            else { continue }
            let lines: [UInt8]
            do {
                let other = try UserFile(parsing: try read(Self.users, of: copy) ?? [], clusterKey: identity.accessKey)
                lines = other.page(differingFrom: [], after: [], limit: .max).lines
            } catch {
                if copy.manifest.sequence <= record.sequence { continue }
                throw CommandError("the newer users in \(copy.folder) cannot be read: \(error)")
            }
            guard try users.merge(lines).newer > 0 else { continue }
            try replacement.keep(Self.users)
            _ = try store.edit { users throws(UserFile.Failure) in try users.merge(lines) }
        }
    }
}
