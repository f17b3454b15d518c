import Access
import StorageWire

/// Reads the object that a name leads to, through pointers to versions and through symlinks. Use a value once.
struct LinkedRead {
    /// What is read next.
    private enum Hop {
        case name(ObjectName)
        case key(WritePlan)
        case version(Pointer)
    }

    /// A key that points to a version, and the walk as it was at that key.
    private struct Pointer {
        let key: WritePlan
        let version: VersionID
        let deleteAt: Int64
        let walk: LinkWalk
    }

    /// Says where the links have led, also after a failure.
    private(set) var walk: LinkWalk
    private let loop: ProxyLoop
    private var locator: ObjectLocator
    private let wantsBody: Bool
    private let newest: Bool
    private let client: (any ConnectedClient)?
    /// The versions that a key has pointed to although they did not exist.
    private var missed: [VersionID] = []

    private static let maxMisses = 8

    init(
        _ loop: ProxyLoop, _ locator: ObjectLocator, wantsBody: Bool, newest: Bool = false,
        walk: LinkWalk = LinkWalk(), client: (any ConnectedClient)? = nil
    ) {
        self.loop = loop
        self.locator = locator
        self.wantsBody = wantsBody
        self.newest = newest
        self.walk = walk
        self.client = client
    }

    /// Fails with `notFound` if the name leads nowhere, and with `conflict` if the `LinkWalk` refuses a step.
    mutating func open(_ name: ObjectName) async throws(OperationError) -> OpenRecord {
        try await run(from: .name(name))
    }

    /// Continues from a pointer or a symlink that was read already. Returns `nil` if the head is neither.
    mutating func follow(_ head: ObjectHead, at place: WritePlan) async throws(OperationError) -> OpenRecord? {
        guard let hop = try hop(after: head, at: place) else { return nil }
        return try await run(from: hop)
    }

    private mutating func run(from first: Hop) async throws(OperationError) -> OpenRecord {
        var next = first
        while true {
            let place: WritePlan
            var pointer: Pointer?
            switch next {
            case .name(let name): place = try await locator.locate(name)
            case .key(let key): place = key
            case .version(let current):
                // Whoever may read the key may read the version that it points to.
                place = current.key.version(current.version)
                pointer = current
            }
            switch try await read(place.key) {
            case .absent(let deletion):
                next = .key(try await keyToReadAgain(after: pointer, isDeleted: deletion > .never))
            case .unreadable: throw OperationError(.notFound)
            case .found(let stored):
                guard !stored.head.isExpired(by: loop.timestamps) || locator.opensExpired else {
                    throw OperationError(.notFound)
                }
                guard let hop = try hop(after: stored.head, at: place) else {
                    // A version without an expiry of its own has that of its key.
                    guard let pointer, pointer.deleteAt != 0, stored.head.deleteAt == 0 else { return stored }
                    return stored.expiring(at: pointer.deleteAt)
                }
                stored.close()
                next = hop
            }
        }
    }

    private func read(_ target: ObjectTarget) async throws(OperationError) -> Records.Opening {
        do {
            return try await loop.records.opening(target, wantsBody: wantsBody, newest: newest, whileConnected: client)
        } catch {
            throw error.failure == nil ? error : error.asOutage
        }
    }

    private mutating func hop(after head: ObjectHead, at place: WritePlan) throws(OperationError) -> Hop? {
        if let version = head.currentVersion {
            let pointer = Pointer(key: place, version: version, deleteAt: head.deleteAt, walk: walk)
            walk.enter(version, of: head)
            return .version(pointer)
        }
        guard let name = try walk.next(after: head) else { return nil }
        locator = locator.renaming(for: head).preferringCopies(head.segmentCopies, at: place.key, loop)
        return .name(name)
    }

    /// A version can be deleted between the read of its key and its own, and another one is current then.
    ///
    /// A key that points to the same deleted version twice is repaired first.
    private mutating func keyToReadAgain(after pointer: Pointer?, isDeleted: Bool) async throws(OperationError)
        -> WritePlan
    {
        guard let pointer else { throw OperationError(.notFound) }
        let isDangling = missed.contains(pointer.version)
        // Without a tombstone the version is lost, and an older one must not silently take its place.
        // With eventual consistency the pointer may be stale, and a repair would overwrite a newer object.
        guard !isDangling || isDeleted && !pointer.key.key.isEventual else { throw OperationError(.notFound) }
        guard missed.count < Self.maxMisses else { throw .changedMeanwhile }
        missed.append(pointer.version)
        walk = pointer.walk
        guard isDangling else { return pointer.key }
        do { try await VersionStack(loop, pointer.key).repair(deleted: pointer.version) } catch {
            throw error.asOutage
        }
        return pointer.key
    }
}
