import Access
import StorageWire

/// The stored bodies that a copy can share instead of copying their bytes, and the objects that they belong to.
struct CopySources {
    let bodies: [BodySource]
    let objects: [ObjectHead]

    private static let maxParts = 1024
    private static let maxConcurrentReads = 16

    /// All of one object.
    init(_ stored: OpenRecord) {
        bodies = stored.head.size > 0 ? stored.sources : []
        objects = [stored.head]
    }

    private init(joining parts: [CopySources]) {
        bodies = parts.flatMap(\.bodies)
        objects = parts.flatMap(\.objects)
    }

    /// The parts of a multipart object that make up a range; `nil` if the range cuts a part, or one cannot be read.
    static func parts(
        _ loop: ProxyLoop, _ segments: any SegmentSource, of upload: [UInt8], beside object: ObjectTarget,
        range: Range<Int64>
    ) async -> CopySources? {
        guard let parts = wholeParts(segments, of: upload, in: object.container, range: range) else { return nil }
        var found = [CopySources?](repeating: nil, count: parts.count)
        var hasFailed = false
        await loop.runSteps(parts.count, width: maxConcurrentReads) { index in
            guard !hasFailed else { return }
            let source = await open(parts[index], at: object.beside(parts[index].object), loop)
            found[index] = source
            if source == nil { hasFailed = true }
        }
        return hasFailed ? nil : CopySources(joining: found.compactMap { $0 })
    }

    private static func wholeParts(
        _ segments: any SegmentSource, of upload: [UInt8], in container: [UInt8], range: Range<Int64>
    ) -> [SegmentObject]? {
        var offset = segments.skip(to: range.lowerBound)
        var parts: [SegmentObject] = []
        while offset < range.upperBound {
            guard case .segment(let segment) = segments.next(), case .object(let part) = segment.content,
                !part.isManifest, part.range == 0..<part.size, part.container == container,
                part.object.starts(with: UploadName.parts(of: upload)), parts.count < maxParts
            else { return nil }
            if offset >= range.lowerBound { parts.append(part) }
            offset += part.size
        }
        return offset == range.upperBound && parts.reduce(0) { $0 + $1.size } == range.count ? parts : nil
    }

    private static func open(_ part: SegmentObject, at target: ObjectTarget, _ loop: ProxyLoop) async -> CopySources? {
        guard !target.primaries.isEmpty, let stored = try? await loop.records.open(target, wantsBody: true),
            !stored.head.isExpired(by: loop.timestamps), part.isMet(by: stored.head)
        else { return nil }
        // A part that is still in a foreign base cannot be shared.
        return stored.head.size > 0 && stored.sources.isEmpty ? nil : CopySources(stored)
    }

    /// Whether the stored bytes are what a copy with this encryption would store, given the lock of their object.
    func suit(_ encryption: Encryption?, customerKey: CustomerKey?, managedKey: ManagedKey?) -> Bool {
        guard let encryption else { return objects.allSatisfy { $0.item(S3Item.encryption) == nil } }
        guard objects.count == 1, let lock = objects[0].bodyLock,
            lock.keyQuery == managedKey.map({ .version($0.version, of: $0.id) })
        else { return false }
        return encryption == (lock.method == .customer(nil) ? .customer(customerKey) : lock.method)
    }
}
