package import Logging
internal import Synchronization

/// A directory on another disk for the index of one device. It holds `index/` and `token`.
///
/// It outlives the open device, so that a disk that has failed is not tried again.
package final class ExternalIndex: Sendable {
    private let root: String
    let directory: String
    private let makeToken: @Sendable () -> UInt64
    private let reason = Mutex<String?>(nil)

    /// - Parameters:
    ///   - root: is never created, because its disk may not be mounted.
    ///   - makeToken: returns a random number.
    package init(root: String, name: String, makeToken: @escaping @Sendable () -> UInt64) {
        self.root = root
        directory = "\(root)/\(name)"
        self.makeToken = makeToken
    }

    /// What the names of all directories for a device begin with.
    package static func prefix(for identity: DeviceIdentity) -> String {
        "\(identity.clusterID.filter { $0.isLetter || $0.isNumber })-\(identity.deviceID)-"
    }

    /// Depends on the device's path too: a disk and its replacement can be open at the same time.
    package static func name(for identity: DeviceIdentity, at path: String) -> String {
        prefix(for: identity) + String(Array(path.utf8).withUnsafeBytes { CRC32C.checksum($0) }, radix: 16)
    }

    /// Why it is not used.
    package var failure: String? { reason.withLock { $0 } }

    /// Stops its use for good.
    package func fail(_ failure: String, logger: Logger) {
        let isFirst = reason.withLock { reason in
            defer { reason = reason ?? failure }
            return reason == nil
        }
        guard isFirst else { return }
        logger.error(
            "The index directory cannot be used; keeping the index on its device",
            metadata: ["directory": "\(directory)", "reason": "\(failure)"])
    }

    /// Deletes such a directory as far as its disk allows.
    package static func remove(_ directory: String, on fileSystem: any FileSystem) {
        try? fileSystem.remove(tokenPath(directory))
        try? IndexFolder(path: "\(directory)/index", fileSystem: fileSystem).clear()
        try? fileSystem.removeDirectory("\(directory)/index")
        try? fileSystem.removeDirectory(directory)
    }

    static func tokenPath(_ directory: String) -> String { "\(directory)/token" }

    func create(_ folder: IndexFolder) throws(DeviceLogError) {
        do throws(FileError) {
            _ = try folder.fileSystem.list(root)
            try folder.fileSystem.createDirectory(folder.path)
            try folder.fileSystem.syncDirectory(root)
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// From now on no earlier tie vouches for this index.
    func renewToken(on fileSystem: any FileSystem) throws(DeviceLogError) -> String {
        let token = String(makeToken(), radix: 16)
        try fileSystem.replace(Self.tokenPath(directory), in: directory, with: token)
        return token
    }

    /// Reads from the disk itself.
    func readToken(on fileSystem: any FileSystem) throws(FileError) {
        let page = UnsafeMutableRawBufferPointer.allocate(byteCount: directAlignment, alignment: directAlignment)
        defer { page.deallocate() }
        _ = try fileSystem.open(Self.tokenPath(directory), .read).readDirectly(into: page, at: 0)
    }
}
