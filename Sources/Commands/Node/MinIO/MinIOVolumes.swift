import ClusterMap
import Glibc
package import Logging
import Membership
import Setup

/// The folders of `minio server`. The store keeps to `.ringfort` in each, and the first has its data directory.
package struct MinIOVolumes {
    package let folders: [String]
    /// Whether the first one had a data directory at the start.
    package let hasStore: Bool
    /// The folders in the first one that are named like buckets. MinIO takes them for buckets.
    let bucketFolders: [(name: String, path: String)]
    /// The first one that has data of MinIO itself.
    let sourceDrive: String?

    package var data: String { folders[0] + "/.ringfort" }

    private static let maxEntries = 10_000

    /// Writes nothing.
    ///
    /// - Parameter certificates: a folder that is no bucket.
    package init(_ given: [String], certificates: String?) throws {
        let resolved = given.map { MountTable.resolved(absolutePath($0)) }
        folders = resolved
        hasStore = Self.hasStore(resolved[0])
        sourceDrive = resolved.first { access($0 + "/" + TakeoverRecord.systemFolder, F_OK) == 0 }
        // To a store that exists, a further folder that cannot be written is a failed disk.
        try resolved.prefix(hasStore ? 1 : resolved.count).forEach(Self.check)
        try Self.checkOrder(of: resolved)
        let other = certificates.map { MountTable.resolved(absolutePath($0)) }
        let entries = Self.entries(of: resolved[0]).filter(MinIOServer.isBucketName).map {
            (name: $0, path: "\(resolved[0])/\($0)")
        }
        bucketFolders = entries.filter { access($0.path + "/.", F_OK) == 0 && $0.path != other }
        let mounts = MountTable.mounted
        for (_, path) in bucketFolders where mounts.mountPoint(of: path) == path {
            throw CommandError(
                "\(path) is a volume of its own, but all buckets are stored in \(data). Mount a volume at "
                    + "\(resolved[0]) instead")
        }
    }

    /// Those of `ringfort up`. A new store obeys the variables for its shape, which its next start checks.
    ///
    /// - Parameter usual: the replicas of a new store without such a variable.
    func options(replicas usual: Int) throws -> [String] {
        var words = ["--data=\(data)"]
        // A store that began with one folder has that device elsewhere, and must not be told to add it again.
        let numbered = zip(1..., folders).dropFirst(access(data + "/devices/d1", F_OK) == 0 ? 1 : 0)
        var hasDisks = false
        for (number, folder) in numbered where folders.count > 1 || !hasStore {
            let found = Self.devices(in: folder)
            let new = folders.count > 1 ? ["\(folder)/.ringfort/d\(number)"] : []
            words += (found.isEmpty ? new : found).map { "--device=\($0)" }
            hasDisks = hasDisks || !found.isEmpty
        }
        guard !hasStore, !hasDisks else { return words }
        let replicas = try CommandEnvironment.value(of: "RINGFORT_REPLICAS")
        let devices =
            try CommandEnvironment.value(of: "RINGFORT_DEVICES") ?? CommandEnvironment.value(of: "RINGFORT_DEVICE")
        if replicas == nil { words.append("--replicas=\(usual)") }
        if folders.count == 1, devices == nil { words.append("--devices=\(replicas ?? "1")") }
        return words
    }

    /// Reports the folders that the store does not use. Throws if it would hide another store's data.
    package func checkDisks(of member: Member, logger: Logger) throws {
        let own = member.map.map?.devices(of: member.map.nodeID).map { member.directory.resolved($0.path) + "/" } ?? []
        let others = folders.dropFirst()
        let foreign = others.filter { folder in
            let clusters = Self.devices(in: folder).compactMap { DeviceLabel.read(in: $0)?.cluster }
            return !clusters.isEmpty && !clusters.contains(member.identity.clusterID)
        }
        let unused = others.filter { folder in !own.contains { $0.hasPrefix(folder + "/") } }
        // One wrong disk in the place of a device is only a failed disk.
        if let folder = foreign.first(where: { unused.contains($0) || foreign.count == others.count }) {
            throw CommandError(
                "\(folder) has the data of another store than the one in \(data). If that one was created after the "
                    + "first disk was lost, move \(data) away, and start again. Otherwise mount the right disk, or "
                    + "remove \(folder) from the command line")
        }
        for folder in unused where Self.devices(in: folder).isEmpty {
            logger.warning(
                "A directory is not used; add it with `ringfort device add`", metadata: ["path": "\(folder)"])
        }
    }

    /// The error for a folder on which MinIO has run after a store was made there.
    static func sharedWithMinIO(_ folder: String) -> CommandError {
        CommandError(
            "\(folder) holds data of both Ringfort and MinIO. Keep this volume. If you need nothing that MinIO has "
                + "stored there, move \(folder)/.minio.sys away; otherwise first copy that elsewhere")
    }

    /// Whether somebody has mounted a volume at a path or above it, or has put something there.
    package static func isInUse(_ path: String) -> Bool {
        !entries(of: path).isEmpty || MountTable.mounted.mountPoint(of: path) != MountTable.mounted.mountPoint(of: "/")
    }

    /// Those that a new store has made, or `ringfort device add`.
    private static func devices(in folder: String) -> [String] {
        func isDevice(_ path: String) -> Bool { access(path + "/device.json", F_OK) == 0 }
        guard !isDevice(folder) else { return [folder] }
        return [folder + "/.ringfort", folder].flatMap { parent in entries(of: parent).map { "\(parent)/\($0)" } }
            .filter(isDevice)
    }

    private static func hasStore(_ folder: String) -> Bool { access(folder + "/.ringfort/object.builder", F_OK) == 0 }

    /// Another first folder would start an empty store beside the old one.
    private static func checkOrder(of folders: [String]) throws {
        guard !hasStore(folders[0]) else { return }
        if let former = folders.first(where: hasStore) {
            throw CommandError("\(former) has the data directory of a store, so it has to be named first")
        }
        let advice = "Name all its directories in their former order, with an empty one in the place of a lost one"
        for name in entries(of: folders[0] + "/.ringfort") where name.hasPrefix("d") {
            guard let number = Int(name.dropFirst()), number > 1 else { continue }
            throw CommandError("\(folders[0]) is directory \(number) of a store. \(advice)")
        }
        if devices(in: folders[0]) == [folders[0]] {
            throw CommandError("\(folders[0]) is a further disk of a store. \(advice)")
        }
    }

    private static func check(_ folder: String) throws {
        var nearest = folder + "/.ringfort"
        while access(nearest, F_OK) != 0, let slash = nearest.lastIndex(of: "/"), nearest != "/" {
            nearest = slash == nearest.startIndex ? "/" : String(nearest[..<slash])
        }
        // A read-only disk is no reason not to serve.
        guard access(nearest, W_OK | X_OK) != 0, errno == EACCES else { return }
        throw CommandError(
            "user \(getuid()) cannot write to \(nearest). Give the directory to that user, or run as root, "
                + "which the image whose tag ends in -minio does unless it is given a user")
    }

    package static func entries(of folder: String) -> [String] {
        guard let directory = opendir(folder) else { return [] }
        defer { closedir(directory) }
        var names: [String] = []
        while names.count < maxEntries, let entry = readdir(directory) {
            let name = withUnsafeBytes(of: &entry.pointee.d_name) { bytes in
                String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }
}
