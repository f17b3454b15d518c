import Access
import ClusterMap
import Daemon
package import Diagnostics
import Glibc
import JSON
package import LocalNode
import Ring

/// What a start does about the state on its disks, before it writes anything else. The caller has locked the directory.
package struct StateRestore {
    private let directory: ClusterDirectory
    /// Of the devices that were named.
    private let paths: [String]
    private let replacement: Replacement
    private let command: StartCommand
    /// Encrypts the new cluster key of a start without the recovery key.
    package var wrappingKey: WrappingKey?

    /// Tells the services that their databases have to come from a backup in the store.
    private static let cloudMark = "cloud/restored-from-disks"
    private static let credentialKeys = "cloud/credential-keys/"

    package init(_ directory: ClusterDirectory, devices paths: [String], command: StartCommand = .up) {
        self.directory = directory
        self.paths = paths
        self.command = command
        replacement = Replacement(in: directory)
    }

    /// Where the files are that have been replaced; `nil` if there are none.
    package var previousFiles: String? { replacement.previousFiles }

    /// Whether the directory has a node, and not only the traces of a failed start.
    package var hasNode: Bool { get throws { try directory.load() != nil && !directory.isLeftByFailedStart } }

    /// Updates a directory that is older than its disks.
    ///
    /// - Parameter trustsUnverified: whether to take a newer map from a time in which the store ran without its key.
    package func catchUp(trustsUnverified: Bool = false) throws {
        guard try hasNode else { return }
        let search = DiskSearch(directory, paths: paths, isLost: false)
        let catchUp = makeCatchUp(try directory.open(), search.copies)
        try catchUp.run()
        try catchUp.takeUnverifiedMap(isTrusted: trustsUnverified)
    }

    /// Throws if a new store would be created on the disks of an old one, or beside them.
    ///
    /// - Parameter isJoining: a node that joins others hides nothing by leaving its former disks alone.
    package func refuseOldDisks(isJoining: Bool = false) throws {
        guard try !hasNode else { return }
        let own = try directory.load()?.clusterID
        let search = DiskSearch(directory, paths: paths, isLost: true, looksNearby: !isJoining)
        if let path = search.silent.first { throw CommandError("\(path) does not respond") }
        let old = search.disks.filter { own == nil || $0.clusterID != own }
        guard let disk = old.first else { return }
        let cause = own == nil ? "\(directory.file("cluster.json")) is missing" : "\(directory.path) has no node"
        let advice =
            old.allSatisfy { $0.copies.isEmpty }
            ? Self.adviceWithoutCopies
            : "If the disk with \(directory.path) is only not mounted, mount it. If it is lost, start again with "
                + "\(command.recoveryKey), where FILE has the key from `ringfort backup key`. If that key is lost too, "
                + "\(command.withoutRecoveryKey) serves all that was not encrypted, without the former users. For a "
                + "new, empty store, first move the old disks' contents away"
        throw CommandError("\(cause), but \(disk.path) has the data of a store. \(advice)")
    }

    private static let adviceWithoutCopies =
        "It has no readable copy of its node's state, which earlier releases did not write. Check its owner, mount "
        + "the data directory, or run `ringfort backup restore FILE`"

    // MARK: With the key

    /// Recreates a lost directory, or gives a store that was started without its key everything back.
    ///
    /// - Parameter given: an error counts only if the key is needed, so that a service outlasts the key's file.
    /// - Returns: whether there was anything to do.
    package func restore(with given: Result<RecoveryKey, any Error>) throws -> Bool {
        guard try hasNode else {
            try recreate(with: try given.get())
            return true
        }
        let present = try directory.open()
        let copies = DiskSearch(directory, paths: paths, isLost: false).copies
        let known = present.recoveryKeyIDs
        if case .failure = given, copies.allSatisfy({ known.contains($0.manifest.keyID) }) { return false }
        let key = try given.get()
        guard !known.contains(key.id) else { return false }
        guard copies.contains(where: { $0.manifest.keyID == key.id && $0.manifest.clusterID == present.clusterID })
        else {
            throw CommandError(
                "the recovery key is not that of the store in \(directory.path). To bring another store back, "
                    + "give it a new data directory")
        }
        let (identity, copy) = try open(copies, with: key)
        try makeCatchUp(present, copies).run()
        if identity.keyGeneration < present.keyGeneration {
            try replaceKey(present, with: identity, from: copy, among: copies)
        } else {
            try addKey(of: identity, to: try directory.open(), from: copy, among: copies)
        }
        return true
    }

    private func recreate(with key: RecoveryKey) throws {
        let copies = try copiesOfLostNode()
        let (identity, copy) = try open(copies, with: key)
        guard copies.newest?.manifest.formerKeyIDs.contains(key.id) != true else {
            throw CommandError(
                "this key is from a time in which the store ran without its original recovery key. Give the original "
                    + "one, which now opens both. Nothing was changed")
        }
        let isRest =
            (try? MemberFile.open(directory))?.node == copy.manifest.node && (try? directory.load()) == nil
            && (try? directory.users(identity).load()) != nil
        if !isRest {
            try replacement.removeNode()
            try StateRecord(sequence: 0).write(to: directory)
        }
        try makeLostDevices(among: copies)
        let isOfNewestCopy = copies.newest?.manifest.keyID == key.id
        try markCloud(of: copy, among: copies, hasKey: isOfNewestCopy || knowsFormerAdministrator)
        try makeCatchUp(identity, copies).run()
    }

    /// Whether the cloud's administrator still has the original password, or can get it back.
    /// Not after another loss: the newest backup of the databases has the password of the time between.
    private var knowsFormerAdministrator: Bool {
        ClusterDirectory.isRegularFile(directory.file(Self.cloudMark + ".admin"))
            || (try? RestoreMarks(directory))?.hasNewKey == true
    }

    /// The map, the disks and the options stay as they are now. The secrets and the users are the original ones.
    private func replaceKey(
        _ present: ClusterIdentity, with original: ClusterIdentity, from copy: StateCopy, among copies: [StateCopy]
    ) throws {
        let source = makeCatchUp(original, copies)
        let kept = ["member.json", "host.json", "cluster.json"]
        let names = try source.names(with: copy).filter { !StateCatchUp.followsMap($0) && !kept.contains($0) }
        let files = try names.map { (name: $0, bytes: try source.read($0, of: copy)) }
        guard let map = try directory.storedMap(), let old = try source.read("cluster.map", of: copy) else {
            throw CommandError("\(directory.file("cluster.map")) is missing")
        }
        let options = try JSONValue(parsing: try source.read("member.json", of: copy) ?? []).read(as: JSONObject.self)
        try source.install(map, withSecretsOf: try ClusterMap(decoding: try MapFile.decode(old).value))
        for file in files where !file.name.hasPrefix(Self.credentialKeys) {
            try replacement.put(file.bytes, as: file.name)
        }
        try addCredentialKeys(among: files)
        // Services that have run on files meanwhile stay there, because PostgreSQL lacks what they have written.
        if let database = try options["cloud_database"] as String?,
            try MemberFile.open(directory)?.cloudDatabase == nil,
            !ClusterDirectory.isRegularFile(directory.file("cloud/identity.db"))
        {
            try replacement.keep("member.json")
            try MemberFile.note(cloudDatabase: database, in: directory)
        }
        // The cloud's administrator has to lose the password of the time between, as the store's does.
        try markCloud(of: copy, among: copies, hasKey: knowsFormerAdministrator)
        var identity = original
        identity.formerKeys = (original.formerKeys + present.formerKeys + [present.key]).filter { $0 != original.key }
        try replacement.put(identity.stored, as: "cluster.json")
    }

    /// Makes what was encrypted under a later key readable. The present key and the users stay.
    private func addKey(
        of later: ClusterIdentity, to present: ClusterIdentity, from copy: StateCopy, among copies: [StateCopy]
    ) throws {
        let source = makeCatchUp(later, copies)
        let names = try source.names(with: copy).filter { $0.hasPrefix(Self.credentialKeys) }
        let files = try names.map { (name: $0, bytes: try source.read($0, of: copy)) }
        // The later key verifies the map of its time.
        let verified = copies.filter { $0.manifest.open(with: later.recoveryKey) != nil }
        try makeCatchUp(present, verified).takeUnverifiedMap(isTrusted: true)
        guard let map = try directory.storedMap(), let other = try source.read("cluster.map", of: copy) else {
            throw CommandError("\(directory.file("cluster.map")) is missing")
        }
        try source.install(map, withSecretsOf: try ClusterMap(decoding: try MapFile.decode(other).value))
        try addCredentialKeys(among: files)
        var identity = present
        identity.formerKeys += (later.formerKeys + [later.key]).filter { !present.formerKeys.contains($0) }
        try replacement.put(identity.stored, as: "cluster.json")
    }

    /// The present keys have encrypted credentials too, so the added ones get higher numbers.
    private func addCredentialKeys(among files: [(name: String, bytes: [UInt8]?)]) throws {
        func number(_ name: String) -> Int? {
            name.hasPrefix(Self.credentialKeys) ? Int(name.dropFirst(Self.credentialKeys.count)) : nil
        }
        let names = try directory.stateFiles().filter { number($0) != nil }
        let present = try names.map { try AtomicFile.read(directory.file($0), limit: DataFile.maxLength) }
        let missing = files.filter { number($0.name) != nil && $0.bytes != nil && !present.contains($0.bytes) }
        var highest = names.compactMap { number($0) }.max() ?? -1
        for file in missing.sorted(by: { number($0.name) ?? 0 < number($1.name) ?? 0 }) {
            highest += 1
            try replacement.put(file.bytes, as: "\(Self.credentialKeys)\(highest)")
        }
    }

    private func open(_ copies: [StateCopy], with key: RecoveryKey) throws -> (ClusterIdentity, StateCopy) {
        guard let copy = copies.filter({ $0.manifest.open(with: key) != nil }).newest,
            let content = copy.manifest.open(with: key)?["cluster.json"]
        else { throw CommandError("this is not the recovery key of the store on these disks. Nothing was changed") }
        let json = try JSONValue(parsing: try copies.read(content, of: copy, PieceCoder(key)))
        guard let identity = try ClusterIdentity(json: json, unwrappingWith: [key.keys]) else {
            throw CommandError("a newer ringfort wrote \(copy.folder). Start that one")
        }
        return (identity, copy)
    }

    // MARK: Without it

    /// Recreates a single node's directory with a new cluster key and no users. Returns whether it was lost.
    package func restoreWithoutKey() throws -> Bool {
        guard try !hasNode else { return false }
        let copies = try copiesOfLostNode()
        guard let copy = copies.newest else { return false }
        let (manifest, map) = (copy.manifest, try copies.clearMap(of: copy))
        guard map.nodes.count == 1 else {
            throw CommandError(
                "these are the disks of one of \(map.nodes.count) nodes, which share their key. Run `ringfort backup "
                    + "key` on another node, and start this one with \(command.recoveryKey)")
        }
        let files = try manifest.clear.filter { $0.key != "cluster.map" }.mapValues {
            try copies.read($0, of: copy, .clear)
        }
        try replacement.removeNode()
        for (name, bytes) in files { try replacement.put(bytes, as: name) }
        _ = try MapFile(path: directory.file("cluster.map")).update { $0.learn(version: map.version, map.encoded()) }
        try makeLostDevices(among: copies)
        var record = StateRecord(sequence: copies.map { $0.manifest.sequence }.max() ?? 0)
        record.needsAdministrator = true
        try record.write(to: directory)
        try markCloud(of: copy, among: copies, hasKey: false)
        var identity = ClusterIdentity(
            clusterID: manifest.clusterID, key: try RandomBytes.make(32),
            hashPrefix: Array(manifest.hashPrefix.utf8), hashSuffix: Array(manifest.hashSuffix.utf8))
        identity.keyGeneration = record.sequence + 1
        if let wrappingKey, map.formats >= .release1Point1 { try identity.wrap(with: wrappingKey) }
        try directory.write(identity)
        return true
    }

    // MARK: Both

    /// At least one, and all of the same node.
    private func copiesOfLostNode() throws -> [StateCopy] {
        let search = DiskSearch(directory, paths: paths, isLost: true, looksNearby: true)
        guard let first = search.copies.first else {
            if let disk = search.disks.first {
                throw CommandError("\(disk.path) is a device. \(Self.adviceWithoutCopies)")
            }
            throw CommandError(
                "no disk of a store was found. Mount the old disks, let the node's user read them, and name their "
                    + "directories \(command.namingDisks)")
        }
        if let other = search.copies.first(where: { $0.manifest.node != first.manifest.node }) {
            throw CommandError("\(first.folder) and \(other.folder) are of different nodes: give only one node's disks")
        }
        return search.copies
    }

    /// Makes empty directories for the devices that were lost with the data directory, if the other devices can fill
    /// them. The node would otherwise wait for these disks to turn up.
    private func makeLostDevices(among copies: [StateCopy]) throws {
        guard let copy = copies.newest, let map = try? copies.clearMap(of: copy) else { return }
        let lost = map.devices(of: copy.manifest.node).filter {
            DataFile.wayBack(of: $0.path) == .replicas && !$0.path.hasPrefix("/")
                && access(directory.file($0.path), F_OK) != 0
        }
        let others = Set(map.devices.map(\.id)).subtracting(lost.map(\.id))
        let rings = map.rings.all.filter { $0.replicaCount > 0 }
        guard !lost.isEmpty, rings.allSatisfy({ $0.partitions(withFewerThan: 1, of: others).isEmpty }) else { return }
        for device in lost { try ClusterDirectory.makeDirectory(directory.file(device.path)) }
    }

    private func makeCatchUp(_ identity: ClusterIdentity, _ copies: [StateCopy]) -> StateCatchUp {
        let ours = copies.filter { $0.manifest.clusterID == identity.clusterID }
        let node = (try? MemberFile.open(directory))?.node ?? ours.newest?.manifest.node
        return StateCatchUp(
            directory: directory, identity: identity, copies: ours.filter { $0.manifest.node == node },
            replacement: replacement, command: command)
    }

    private func markCloud(of copy: StateCopy, among copies: [StateCopy], hasKey: Bool) throws {
        guard let content = copy.manifest.clear["member.json"],
            try JSONValue(parsing: try copies.read(content, of: copy, .clear))["cloud_port"] != nil
        else { return }
        let mark = JSONValue(fields: ["version": 1, "with_key": hasKey])
        try replacement.write(mark.encoded, as: Self.cloudMark)
    }
}
