import Daemon
import Glibc
import HTTPClient
import S3Protocol

/// A file's modification time and permissions, as rclone and `mc` keep them in an object's metadata.
///
///     x-amz-meta-mtime: 1577934245.012345678
///     x-amz-meta-mode: 100750
///     x-amz-meta-mc-attrs: atime:1577934245#12345678/mode:33256/mtime:1577934245#12345678
struct FileAttributes: Equatable, Sendable {
    private(set) var modified: ObjectTime?
    private(set) var nanoseconds = 0
    /// Never with the set-user-id, set-group-id or sticky bit: whoever wrote the object chose it.
    private(set) var permissions: UInt32?

    /// The years 1 to 9999.
    private static let times: ClosedRange<Int64> = -62_135_596_800...253_402_300_799

    init(_ status: FileStatus) {
        if Self.times.contains(status.modified.seconds) { modified = status.modified }
        nanoseconds = status.modifiedNanoseconds
        permissions = status.mode & 0o777
    }

    /// Values that cannot be read count as absent. rclone's come first, because it updates only those.
    init(metadata: [String: String]) {
        var packed: [Substring: Substring] = [:]
        for field in (metadata["x-amz-meta-mc-attrs"] ?? "").split(separator: "/") {
            let parts = field.split(separator: ":", maxSplits: 1)
            if parts.count == 2 { packed[parts[0]] = parts[1] }
        }
        let time = metadata["x-amz-meta-mtime"].flatMap(Self.decimalTime) ?? packed["mtime"].flatMap(Self.packedTime)
        if let time, Self.times.contains(time.seconds), (0..<1_000_000_000).contains(time.nanoseconds) {
            modified = ObjectTime(seconds: time.seconds)
            nanoseconds = time.nanoseconds
        }
        let mode = metadata["x-amz-meta-mode"].flatMap(Self.mode) ?? packed["mode"].flatMap { UInt32($0) }
        permissions = mode.map { $0 & 0o777 }
    }

    var headers: [HTTPField] {
        guard let seconds = modified?.seconds, let permissions else { return [] }
        let mode = S_IFREG | permissions
        let fraction = seconds < 0 ? "" : "." + String(1_000_000_000 + nanoseconds).dropFirst()
        let time = "\(seconds)#\(nanoseconds)"
        return [
            HTTPField("x-amz-meta-mtime", "\(seconds)\(fraction)"),
            HTTPField("x-amz-meta-mode", String(mode, radix: 8)),
            // Without an access time, `mc` restores no time at all.
            HTTPField("x-amz-meta-mc-attrs", "atime:\(time)/mode:\(mode)/mtime:\(time)"),
        ]
    }

    /// Whether a copy has all that is known here. File systems differ in how much of a second they keep.
    func areKept(by copy: FileAttributes) -> Bool {
        (modified == nil || modified == copy.modified) && (permissions == nil || permissions == copy.permissions)
    }

    func apply(to file: OpenFile) throws {
        if let modified {
            let time = timespec(tv_sec: Int(modified.seconds), tv_nsec: nanoseconds)
            try FileError.check("set the time of", file.path) { futimens(file.descriptor, [time, time]) }
        }
        if let permissions {
            try FileError.check("set the mode of", file.path) { fchmod(file.descriptor, permissions) }
        }
    }

    private static func decimalTime(_ text: String) -> (seconds: Int64, nanoseconds: Int)? {
        let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        let digits = (parts.dropFirst().joined() + "000000000").prefix(9)
        guard let seconds = Int64(parts[0]), let nanoseconds = Int(digits) else {
            return S3Date.seconds(Array(text.utf8)).map { ($0, 0) }
        }
        return (seconds, nanoseconds)
    }

    private static func packedTime(_ text: Substring) -> (seconds: Int64, nanoseconds: Int)? {
        let parts = text.split(separator: "#", maxSplits: 1, omittingEmptySubsequences: false)
        return Int64(parts[0]).map { ($0, parts.dropFirst().first.flatMap { Int($0) } ?? 0) }
    }

    /// rclone writes it in octal, and s3fs under the same name in decimal. The file type tells them apart.
    private static func mode(_ text: String) -> UInt32? {
        let readings = [UInt32(text, radix: 8), UInt32(text)].compactMap { $0 }
        return readings.first { $0 & ~0o7777 == S_IFREG } ?? UInt32(text, radix: 8).flatMap { $0 <= 0o7777 ? $0 : nil }
    }
}

extension ObjectHead {
    var fileAttributes: FileAttributes { FileAttributes(metadata: metadata) }
}
