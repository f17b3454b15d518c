/// `DEVICE/index/elsewhere`: where the device's index is, and the token that was put beside it at the last opening.
///
/// A release that does not know this file deletes it as a stray file of the index, and so cuts the tie.
struct IndexTie {
    static let name = "elsewhere"
    private static let limit = 8 << 10

    let directory: String
    let token: String
    /// Whether the log had segments at that opening.
    let hadSegments: Bool

    /// Whether the directory can be read and has this token.
    func isHeld(on fileSystem: any FileSystem) -> Bool {
        (try? fileSystem.readFile(ExternalIndex.tokenPath(directory), limit: Self.limit)) == Array(token.utf8)
    }

    func write(to device: DeviceDirectory) throws(DeviceLogError) {
        try device.fileSystem.replace(
            Self.path(device), in: device.index, with: "\(token) \(hadSegments ? 1 : 0) \(directory)")
    }

    static func remove(from device: DeviceDirectory) throws(DeviceLogError) {
        do throws(FileError) {
            try device.fileSystem.removeIfThere(path(device))
            try device.fileSystem.syncDirectory(device.index)
        } catch {
            throw DeviceLogError(error)
        }
    }

    private static func path(_ device: DeviceDirectory) -> String { "\(device.index)/\(name)" }
}

extension IndexTie {
    /// Nil if there is none, or it is damaged.
    init?(in device: DeviceDirectory) throws(DeviceLogError) {
        let bytes: [UInt8]?
        do { bytes = try device.fileSystem.readFile(Self.path(device), limit: Self.limit) } catch {
            throw DeviceLogError(error)
        }
        let fields = String(decoding: bytes ?? [], as: UTF8.self).split(separator: " ", maxSplits: 2)
        guard fields.count == 3 else { return nil }
        self.init(directory: String(fields[2]), token: String(fields[0]), hadSegments: fields[1] != "0")
    }
}

extension FileSystem {
    /// Replaces a small file in `directory`, atomically and durably.
    func replace(_ path: String, in directory: String, with text: String) throws(DeviceLogError) {
        do throws(FileError) {
            let temporary = path + ".new"
            try removeIfThere(temporary)
            let file = try open(temporary, .create)
            try Array(text.utf8).withBytes { (bytes) throws(FileError) in try file.write(bytes, at: 0) }
            try file.sync()
            try rename(temporary, to: path)
            try syncDirectory(directory)
        } catch {
            throw DeviceLogError(error)
        }
    }
}
