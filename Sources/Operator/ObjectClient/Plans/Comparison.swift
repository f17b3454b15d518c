import S3Protocol

/// Decides whether `sync` can leave a target alone: by size and content, and on request by time.
struct Comparison: Sendable {
    let trustsTimes: Bool
    let context: TransferContext

    /// Times that are this close, in seconds, say nothing about order: endpoints round them, and clocks differ.
    private static let margin: Int64 = 2

    func matches(_ pairs: [(source: Item, target: Item?)]) throws -> [Bool] {
        context.progress.begin(count: pairs.count)
        defer { context.progress.end() }
        return try context.threads.map(count: pairs.count) { index in
            defer { context.progress.advance(count: 1) }
            let (source, target) = pairs[index]
            guard let target, source.size == target.size else { return false }
            // What cannot be read counts as different. The copy then succeeds, or reports the reason.
            do { return try isSame(source, target) } catch  where !context.client.isTemporary(error) { return false }
        }
    }

    private func isSame(_ source: Item, _ target: Item) throws -> Bool {
        switch (source, target) {
        case (.file(let file), .object(let object)):
            return try isClearly(file.status.changed, before: object.modified) || hasSameContent(file, object)
        case (.object(let object), .file(let file)):
            // A download gives the file the object's time.
            let isDownload =
                file.status.modified == object.modified && isClearly(object.modified, before: file.status.changed)
            return try isDownload || hasSameContent(file, object)
        case (.object(let original), .object(let copy)):
            return try isSame(original, copy)
        case (.file, .file): return false
        }
    }

    /// Equal content has different ETags if it is encrypted, or was uploaded in other parts.
    private func isSame(_ original: ObjectEntry, _ copy: ObjectEntry) throws -> Bool {
        if original.etag != nil, original.etag == copy.etag { return true }
        if let first = try context.client.head(original).checksum, let second = try context.client.head(copy).checksum,
            first.value.algorithm == second.value.algorithm, first.partCount == second.partCount
        {
            return first.value == second.value
        }
        let areMD5s = [original, copy].allSatisfy { $0.etag?.contains("-") == false }
        return !areMD5s && original.isLatest && isClearly(original.modified, before: copy.modified)
    }

    private func hasSameContent(_ file: LocalFile, _ object: ObjectEntry) throws -> Bool {
        let opened = try file.open()
        if object.etag?.contains("-") == false,
            try Payload.file(opened, 0..<object.size).checksum(.md5).hex == object.etag
        {
            return true
        }
        var check = try ContentCheck(context.client.head(object), context)
        return try check?.matches(opened, size: object.size) == true
    }

    private func isClearly(_ earlier: ObjectTime?, before later: ObjectTime?) -> Bool {
        guard trustsTimes, let earlier, let later else { return false }
        return earlier.seconds + Self.margin < later.seconds
    }
}
