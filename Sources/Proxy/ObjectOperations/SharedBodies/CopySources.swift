import Access
import NIOCore
import StorageWire

/// The stored bodies that hold the bytes of a copy, if those are whole bodies, and the objects that they belong to.
struct CopySources {
    private(set) var bodies: [BodySource] = []
    private(set) var objects: [ObjectHead] = []

    private static let maxParts = 1024

    /// All of one object.
    init(_ object: ObjectHead, _ reply: ObjectReply, _ read: ObjectRead) {
        bodies = object.size > 0 ? read.sources(of: reply) : []
        objects = [object]
    }

    private init(joining parts: [CopySources]) {
        bodies = parts.flatMap(\.bodies)
        objects = parts.flatMap(\.objects)
    }

    /// The parts of a multipart object that make up a range. Yields `nil` if it cuts one, or one cannot be read.
    static func parts(
        _ loop: ProxyLoop, _ segments: any SegmentSource, of upload: [UInt8], beside object: ObjectTarget,
        range: Range<Int64>, then: @escaping (CopySources?) -> Void
    ) {
        var (offset, parts) = (segments.skip(to: range.lowerBound), [SegmentObject]())
        while offset < range.upperBound {
            guard case .segment(let segment) = segments.next(), case .object(let part) = segment.content,
                !part.isManifest,
                part.range == 0..<part.size, part.container == object.container,
                part.object.starts(with: UploadName.parts(of: upload)), parts.count < maxParts
            else { return then(nil) }
            if offset >= range.lowerBound { parts.append(part) }
            offset += part.size
        }
        guard offset == range.upperBound, parts.reduce(0, { $0 + $1.size }) == range.count else { return then(nil) }
        var found = [CopySources?](repeating: nil, count: parts.count)
        loop.runAll(parts.count) { [parts] index, done in
            let target = object.beside(parts[index].object)
            guard !target.primaries.isEmpty else { return done(StorageFailure(.noDevice)) }
            var read: ObjectRead?
            read = ObjectRead(loop, target: target, wanted: .body) { outcome in
                if case .found(let reply) = outcome, let read, let head = ObjectHead(live: reply, loop),
                    parts[index].isMet(by: head)
                {
                    found[index] = CopySources(head, reply, read)
                }
                // Its callers are still on the stack.
                loop.eventLoop.assumeIsolated().execute {
                    read.take()?.end()
                    done(found[index] == nil ? StorageFailure(.unreachable) : nil)
                }
            }
            read?.start()
        } then: { result in
            guard case .success = result else { return then(nil) }
            then(CopySources(joining: found.compactMap { $0 }))
        }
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
