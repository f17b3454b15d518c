import HTTPClient
import LocalNode
import S3Protocol

/// What `mv` adds to a copy: it verifies the copy, and removes the source if that is still what was copied.
struct Move: Sendable {
    private let copy: Copy
    /// As it was before the copy began.
    private let source: Item
    private let revision: String?
    private let encryption: MovedEncryption?

    /// Call it before the copy runs.
    init(_ copy: Copy, _ context: TransferContext) throws {
        guard let planned = copy.source else { throw CommandError("standard input cannot be moved") }
        let head = try planned.object.map { try context.source.head($0) }
        self.copy = copy
        source = head.map { .object($0.entry) } ?? planned
        revision = head.map(Self.revision)
        encryption = context.settings.keepsEncryption ? head.flatMap { MovedEncryption(of: $0) } : nil
    }

    /// Makes the copy, and returns the number of bytes.
    func run(_ context: TransferContext) throws -> Int64 {
        guard let encryption, let from = source.object?.location, let to = copy.targetLocation else {
            return try copy.run(context)
        }
        return try copy.run(context, encryptedWith: encryption.headers(from: from, to: to, context))
    }

    /// Throws unless the target has the source's bytes. Where no checksum shows that, it reads both.
    func verify(_ context: TransferContext) throws {
        let head = try copy.targetLocation.map { try context.client.head(ObjectEntry(location: $0)) }
        guard let target = try head.map({ Item.object($0.entry) }) ?? storedFile() else { return }
        if let head, let refusal = encryption?.refusal(of: head) { throw CommandError("the source stays: " + refusal) }
        let isSame =
            try source.size == target.size
            && (Comparison(trustsTimes: false, context: context).hasSameContent(source, target)
                || Self.digest(of: source, context.atSource) == Self.digest(of: target, context))
        guard isSame else { throw CommandError("the copy differs from the source, so the source stays") }
        if let warning = encryption?.warning(about: head) { context.progress.note("Warning: \(target): \(warning)") }
    }

    /// In a versioned bucket this adds a delete marker. Deleting the version would make an older one current.
    ///
    /// - Parameter planned: the source as the plan has it among its removals.
    func removeSource(_ planned: Item, _ client: S3Client) throws {
        if case .file(let file) = source { return try file.remove() }
        guard let object = planned.object, let current = try unchanged(object, client) else { return }
        try client.deleteConditions.attempt { addsCondition in
            let request = S3Request(
                "DELETE", object.location, headers: addsCondition ? current.condition("If-Match") : [])
            _ = try S3Failure.ignoring(404) { try client.send(request) }
        }
    }

    /// `nil` if it is gone. Some endpoints, such as MinIO, ignore the condition of a delete.
    private func unchanged(_ object: ObjectEntry, _ client: S3Client) throws -> ObjectEntry? {
        let changed = CommandError("the object changed while it was moved, so it stays")
        let head = try S3Failure.ignoring(404) { try client.head(object) }
        // A HEAD describes what a symlink or a dynamic large object points to, which this move may have removed.
        if object.size == 0 || head == nil, let listed = try client.listedEntry(at: object.location) {
            guard listed.modified == object.modified, listed.etag == object.etag else { throw changed }
            return listed
        }
        guard let head else { return nil }
        guard Self.revision(head) == revision else { throw changed }
        return head.entry
    }

    /// The local target, flushed to disk. `nil` for a folder, which has nothing to compare.
    private func storedFile() throws -> Item? {
        guard case .download(_, let path) = copy, !path.name.isFolder else { return nil }
        let file = try path.openFile()
        try file.flush()
        for part in path.ancestry { try part.flushName() }
        return .file(LocalFile(path: path, status: try file.status()))
    }

    private static func revision(_ head: ObjectHead) -> String {
        ["ETag", "Last-Modified", "x-amz-version-id"].compactMap(head.response.header).joined(separator: " ")
    }

    private static func digest(of item: Item, _ context: TransferContext) throws -> [UInt8] {
        switch item {
        case .file(let file): return try Payload.file(file.open(), 0..<item.size).checksum(.sha256).value
        case .object(let object):
            var running = RunningChecksum(.sha256)
            try context.client.read(object) { chunk in
                chunk.withUnsafeBytes { running.update($0) }
                context.downloadLimit?.wait(for: chunk.count)
            }
            return running.finish()
        }
    }
}

extension S3Client {
    /// An object's row in the listing, if these keys may list it.
    func listedEntry(at location: S3Location) throws -> ObjectEntry? {
        guard !location.key.isFolder else { return nil }
        let rows = try S3Failure.ignoring(403) { try firstEntries(in: location, count: 1) }
        return rows?.first { $0.location == location }
    }
}
