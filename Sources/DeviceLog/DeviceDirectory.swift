internal import Glibc
internal import Ring

/// The layout of a device's directory, and `device.json`, which says whose it is.
struct DeviceDirectory {
    static let formatVersion = 1
    /// Of a device that may hold packed bodies. Earlier releases wrote 2 for compressed bodies, and 3 for links.
    static let packingFormatVersion = 4
    private static let knownFormats = formatVersion...packingFormatVersion
    private static let identityLimit = 64 << 10

    let path: String
    let fileSystem: any FileSystem

    var log: String { "\(path)/log" }
    var blobs: String { "\(path)/blobs" }
    var index: String { "\(path)/index" }
    private var identityPath: String { "\(path)/device.json" }

    /// Creates what is missing and takes the lock, which lasts as long as the returned file.
    func prepare() throws(DeviceLogError) -> any File {
        do {
            for directory in [path, log, blobs, index] { try fileSystem.createDirectory(directory) }
            try fileSystem.syncDirectory(path)
        } catch {
            throw DeviceLogError(error)
        }
        do {
            return try fileSystem.lock("\(path)/lock")
        } catch {
            throw error.errno == EWOULDBLOCK ? .inUse : DeviceLogError(error)
        }
    }

    /// Whether the directory was never a device's.
    func isNew() throws(DeviceLogError) -> Bool {
        do {
            return try (fileSystem.readFile(identityPath, limit: Self.identityLimit) ?? []).isEmpty
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// Refuses a device of a format that this program does not know, before anything else of it is read.
    func checkFormat() throws(DeviceLogError) {
        guard let format = try identity()?["format"]?.integer, !Self.knownFormats.contains(format) else { return }
        throw .otherFormat(identityPath, format, known: Self.knownFormats.upperBound)
    }

    var holdsPackedBodies: Bool { (try? identity())?["format"]?.integer ?? 0 >= Self.packingFormatVersion }

    /// Raises the format in `device.json`, unless that has been done. Durable on return.
    func raiseFormat(to format: Int) throws(DeviceLogError) {
        guard let found = try identity(), let cluster = found["cluster"]?.string, let device = found["device"]?.integer
        else { throw .corrupt }
        let identity = DeviceIdentity(clusterID: cluster, deviceID: device)
        do throws(FileError) {
            // An earlier attempt may have failed between the rename and its sync.
            if found["format"]?.integer ?? 0 >= format { return try fileSystem.syncDirectory(path) }
            try replace(identityPath, with: Self.encode(identity, format: format))
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// What `device.json` says; nil when it is not there, or no JSON.
    private func identity() throws(DeviceLogError) -> JSONValue? {
        do {
            return try fileSystem.readFile(identityPath, limit: Self.identityLimit).flatMap {
                try? JSONValue(parsing: $0)
            }
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// Compares `device.json` with who is asking; writes it on a directory that has none.
    func check(_ identity: DeviceIdentity) throws(DeviceLogError) {
        let expected = Self.encode(identity)
        do throws(FileError) {
            if let found = try fileSystem.readFile(identityPath, limit: Self.identityLimit), !found.isEmpty {
                if Self.knownFormats.contains(where: { found == Self.encode(identity, format: $0) }) { return }
                throw FileError(errno: EXDEV)
            }
            let hasLog = try !fileSystem.list(log).isEmpty
            guard !hasLog else { throw FileError(errno: EXDEV) }
            try replace(identityPath, with: expected)
        } catch {
            guard error.errno == EXDEV else { throw DeviceLogError(error) }
            throw .refused(reason: try difference(from: identity))
        }
    }

    private func difference(from expected: DeviceIdentity) throws(DeviceLogError) -> String {
        let found = try identity()
        guard let cluster = found?["cluster"]?.string, let device = found?["device"]?.integer,
            cluster != expected.clusterID || device != expected.deviceID
        else {
            return "\(identityPath) is damaged or missing, so it is unknown whose data this is. Restore the file. "
                + DeviceLogError.refillAdvice
        }
        let name = cluster.prefix(64).filter { $0.isLetter || $0.isNumber }
        return "\(path) is device \(device) of cluster \(name), not device \(expected.deviceID) of cluster "
            + "\(expected.clusterID). Mount the right disk there"
    }

    /// Replaces a file of this directory atomically. Durable on return.
    func replace(_ target: String, with bytes: [UInt8]) throws(FileError) {
        let temporary = target + ".new"
        // A file whose sync has failed is not written a second time.
        try fileSystem.removeIfThere(temporary)
        let file = try fileSystem.open(temporary, .create)
        try bytes.withBytes { (bytes) throws(FileError) in try file.write(bytes, at: 0) }
        try file.sync()
        try fileSystem.rename(temporary, to: target)
        try fileSystem.syncDirectory(path)
    }

    /// Keys in this order, so that files can be compared as bytes.
    static func encode(_ identity: DeviceIdentity, format: Int = formatVersion) -> [UInt8] {
        let cluster = JSONValue.string(identity.clusterID).text
        return Array("{\"format\": \(format), \"cluster\": \(cluster), \"device\": \(identity.deviceID)}\n".utf8)
    }
}
