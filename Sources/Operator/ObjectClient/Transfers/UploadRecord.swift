import Glibc
import HTTPClient
import LocalNode
import S3Protocol

/// Remembers an unfinished multipart upload in the user's cache, so that only our own uploads are ever resumed.
struct UploadRecord {
    private struct Contents: Codable { let upload, source: String }

    private let file: OpenFile

    private static let version = 1
    private static let maxBytes: Int64 = 16 << 10

    /// `nil` if there is no writable cache, or another process is uploading to the same key.
    init?(for target: S3Location, at endpoint: S3Endpoint) {
        // A renewed session has another access key.
        let owner = endpoint.sessionToken == nil ? endpoint.accessKey : "session"
        let name = Checksum.sha256Hex("\(endpoint.url) \(owner) \(target)")
        guard let path = cacheFolder("uploads"),
            let folder = try? LocalPath.openFolder(path, creating: true, mode: 0o700),
            let file = try? OpenFile(name, in: folder, flags: O_RDWR | O_CREAT | O_NOFOLLOW, mode: 0o600), file.lock()
        else { return nil }
        self.file = file
    }

    /// `nil` for a new or damaged record. `source` identifies the file's revision and the upload's settings.
    func read() -> (uploadID: String, source: String)? {
        let saved = try? format.decode(Contents.self, from: file.read(0..<min(file.status().size, Self.maxBytes)))
        return saved.map { ($0.upload, $0.source) }
    }

    func write(uploadID: String, source: String) throws {
        try file.resize(to: 0)
        try file.write(format.encode(Contents(upload: uploadID, source: source)), at: 0)
    }

    private var format: JSONFile { JSONFile(file.path, version: Self.version) }

    func remove() { unlink(file.path) }
}
