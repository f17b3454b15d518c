import HTTPClient
import JSON
import Logging
import PlatformKit

/// Streams a folder as a zip file, one object at a time. It has all of them, or the download fails.
final class FolderDownload {
    private typealias File = (key: String, name: String, modified: Int64)

    private static let maxObjects = 10_000
    /// The path of each is kept in memory, and one key can have hundreds.
    private static let maxFolders = 30_000
    private static let maxNamedFailures = 10

    private let browser: ObjectBrowser
    private let bucket, title: String
    private var files: ArraySlice<File>
    private var zip = ZipWriter()
    /// The object that is being sent, and how many of its bytes are still to come.
    private var current: (stream: HTTPResponseStream?, left: Int64)?
    private var hasEnded = false

    init(page: Page, bucket: String, prefix: String) throws {
        browser = ObjectBrowser(page: page)
        self.bucket = bucket
        title = Self.safe(ObjectBrowser.entry(bucket, prefix)["name"]?.plain ?? "")
        var rows: [JSONValue] = []
        while rows.count <= Self.maxObjects {
            let batch = try browser.list(
                bucket, prefix: prefix, isFlat: true, limit: 1000, after: rows.last?["name"]?.string)
            rows += batch
            if batch.count < 1000 { break }
        }
        if rows.isEmpty { rows = [["name": .string(prefix), "bytes": 0]] }
        guard rows.count <= Self.maxObjects else {
            throw Fault(413, "A download has at most 10,000 objects. Choose a folder within it, or use an S3 client.")
        }
        files = try Self.files(of: rows, below: prefix, in: title)[...]
    }

    /// Once the response has begun, a failure can only break it off. So the objects are checked first.
    func respond() throws -> WebResponse {
        var failures: [String] = []
        for file in files where !Self.isFolder(file.name) && failures.count < Self.maxNamedFailures {
            do { _ = try browser.page.api.send("HEAD", try browser.path(bucket, file.key)) } catch let fault as Fault {
                failures.append("\(file.key): \(fault.message)")
            }
        }
        guard failures.isEmpty else {
            let summary = "The folder was not downloaded, because these objects cannot be read:"
            throw Fault.conflict(([summary] + failures).joined(separator: "\n"))
        }
        var response = WebResponse.attachment(title + ".zip", type: "application/zip")
        response.stream = (nil, next)
        return response
    }

    private func next() throws -> [UInt8]? {
        do { return try nextPiece() } catch {
            browser.page.visit.dashboard.logger.warning(
                "A folder's download has failed",
                metadata: ["bucket": "\(bucket)", "key": "\(files.first?.key ?? "")", "reason": "\(error)"])
            throw error
        }
    }

    private func nextPiece() throws -> [UInt8]? {
        guard let file = files.first else {
            defer { hasEnded = true }
            return hasEnded ? nil : zip.end()
        }
        guard let (stream, left) = current else {
            let path = try browser.path(bucket, file.key)
            let stream = Self.isFolder(file.name) ? nil : try browser.page.api.open(path, headers: [])
            guard let size = Int64(stream.map { $0.head.header("content-length") ?? "" } ?? "0"), size >= 0 else {
                throw Fault(502, "The object's size is unknown.")
            }
            current = (stream, size)
            return zip.begin(file.name, size: UInt64(size), modified: file.modified)
        }
        if let bytes = try stream?.next() {
            current = (stream, left - Int64(bytes.count))
            return zip.add(bytes)
        }
        guard left == 0 else { throw Fault(502, "The object has ended early.") }
        (files, current) = (files.dropFirst(), nil)
        return zip.endEntry()
    }

    // MARK: Names

    /// Each gets a name of its own below `title`, whatever its key, and also where case does not count.
    private static func files(of rows: [JSONValue], below prefix: String, in title: String) throws -> [File] {
        var taken: Set<String> = []
        let named = try rows.map { row -> File in
            let key = row["name"]?.plain ?? ""
            var parts = key.utf8.dropFirst(prefix.utf8.count).split(
                separator: UInt8(ascii: "/"), omittingEmptySubsequences: false
            ).map { String(decoding: $0, as: UTF8.self) }
            let last = parts.removeLast()
            var folder = title
            for part in parts {
                folder += "/" + safe(part)
                taken.insert(folder.lowercased())
            }
            guard taken.count <= maxFolders else {
                throw Fault(413, "A download has at most 30,000 folders. Choose one of them, or use an S3 client.")
            }
            let name = folder + "/" + (last.isEmpty && row["bytes"] == 0 ? "" : safe(last))
            return (key, name, Moment.seconds(row["last_modified"]?.plain ?? "") ?? 0)
        }
        var copies: [String: Int] = [:]
        return named.compactMap { file in
            var name = file.name
            while !taken.insert(name.lowercased()).inserted {
                if isFolder(name) { return nil }
                let number = copies[file.name.lowercased(), default: 1] + 1
                copies[file.name.lowercased()] = number
                name = "\(file.name) (\(number))"
            }
            return (file.key, name, file.modified)
        }
    }

    private static func isFolder(_ name: String) -> Bool { name.utf8.last == UInt8(ascii: "/") }

    /// One part of a path that leads nowhere else on any system.
    private static func safe(_ part: String) -> String {
        let bytes = part.utf8.map { $0 < 32 || $0 == 127 || "/\\:".utf8.contains($0) ? UInt8(ascii: "_") : $0 }
        let isSpecial = bytes.allSatisfy(". ".utf8.contains)
        return isSpecial ? String(repeating: "_", count: max(bytes.count, 1)) : String(decoding: bytes, as: UTF8.self)
    }
}
