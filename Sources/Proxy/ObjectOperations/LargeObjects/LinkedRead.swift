import Access
import NIOCore
package import StorageWire

extension StoredType.Link {
    /// The name of the target.
    ///
    /// - Parameter account: that the link is in.
    package func target(from account: [UInt8]) -> ObjectName {
        let names = PercentEncoding.decoded(path).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        return ObjectName(
            account: self.account.map { PercentEncoding.decoded($0) } ?? account, container: Array(names[0]),
            object: names.count > 1 ? Array(names[1]) : [])
    }

    /// `/v1/account/container/object`, percent-encoded.
    ///
    /// - Parameter account: that the link is in.
    package func location(from account: [UInt8]) -> [UInt8] {
        Array("/v1/".utf8) + (self.account ?? PercentEncoding.encoded(account)) + [UInt8(ascii: "/")] + path
    }
}

/// Decides where symbolic links lead, one object after the other. A value without I/O.
package struct LinkWalk {
    /// Links one after the other; same as in OpenStack Swift.
    package static let longest = 2

    /// Where the last link led, for `Content-Location`.
    package private(set) var location: [UInt8]?
    /// The version that this is; `nil` where no versions are kept.
    private(set) var version: VersionID?
    private var hops = 0
    /// What the last link wants its target to have.
    private var expected: [UInt8]?
    private var lastLink: StoredType.Link?
    /// Those that are not bound to one object are targets too.
    private let stopsAtNames: Bool
    private let stopsAtLinks: Bool

    /// - Parameters:
    ///   - expected: the ETag that what it begins with has to have.
    ///   - stopsAtNames: whether only links to one very object are followed.
    ///   - stopsAtLinks: whether the first link is what is wanted.
    package init(expected: [UInt8]? = nil, stopsAtNames: Bool = false, stopsAtLinks: Bool = false) {
        self.expected = expected
        self.stopsAtNames = stopsAtNames
        self.stopsAtLinks = stopsAtLinks
    }

    /// Notes that a name leads to one of its versions, which is no link that anybody made.
    mutating func enter(_ version: VersionID, of object: ObjectHead) {
        self.version = version
        location = version.location(of: object)
    }

    /// The next name to look at; nil when this object is the one.
    ///
    /// - Throws: 409 for too many links, and for a target that is not the one that a link was made to.
    mutating func next(after object: ObjectHead) throws(OperationError) -> ObjectName? {
        let etag = ByteText.hex(object.etag)
        if !stopsAtLinks, let link = StoredType(object.contentType).link, link.etag != nil || !stopsAtNames {
            if let expected, expected != link.etag ?? etag {
                throw OperationError(.conflict, "X-Symlink-Target-Etag headers do not match")
            }
            guard hops < Self.longest else {
                throw OperationError(.conflict, "Too many levels of symbolic links, maximum allowed is \(Self.longest)")
            }
            hops += 1
            expected = link.etag
            lastLink = link
            location = link.location(from: object.account)
            version = nil
            return link.target(from: object.account)
        }
        if let expected, expected != etag, lastLink?.accepts(object) != true {
            func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }
            throw OperationError(
                .conflict,
                "Object Etag '\(text(etag))' does not match X-Symlink-Target-Etag header '\(text(expected))'")
        }
        return nil
    }
}

/// Reads an object by its name, through symbolic links. Bound to its event loop.
package final class LinkedRead {
    /// Finds the places of an object, if whoever reads may see it.
    package typealias Finder = (ObjectName, @escaping (Result<ObjectTarget, OperationError>) -> Void) -> Void

    /// Who may read an object may read the parts of its upload. Other segments are objects with rights of their own.
    static func finder(partsOf upload: [UInt8]?, at object: ObjectTarget, otherwise: @escaping Finder) -> Finder {
        guard let parts = upload.map({ UploadName.parts(of: $0) }) else { return otherwise }
        return { name, then in
            guard name.object.starts(with: parts), name.container == object.container, name.account == object.account
            else { return otherwise(name, then) }
            let part = object.beside(name.object)
            // It may have moved to a storage policy that is not known here yet.
            then(part.primaries.isEmpty ? .failure(OperationError(.unavailable)) : .success(part))
        }
    }

    package struct Found {
        package var object: ObjectHead
        package var reply: ObjectReply
        /// Gives the bytes.
        var read: ObjectRead
    }

    private let loop: ProxyLoop
    private let wanted: ReadObject.Wanted
    private let newest: Bool
    private var find: Finder
    package private(set) var walk: LinkWalk
    private var read: ObjectRead?
    /// What was read last.
    private var target: ObjectTarget?
    /// When the name ceases to lead to the version that was found.
    private var deleteAt: Int64 = 0
    /// The key whose version is being read, and the walk as it was there.
    private var pointer: (key: ObjectTarget, walk: LinkWalk, version: VersionID)?
    /// The versions that a key has pointed to in vain.
    private var missed: [VersionID] = []
    private var completion: ((Result<Found, OperationError>) -> Void)?

    private static let maxMisses = 8

    package init(
        _ loop: ProxyLoop, wanted: ReadObject.Wanted, newest: Bool = false, walk: LinkWalk = LinkWalk(),
        find: @escaping Finder
    ) {
        self.loop = loop
        self.wanted = wanted
        self.newest = newest
        self.walk = walk
        self.find = find
    }

    /// Answers that are still to come would find nobody.
    deinit { read?.end() }

    package func start(_ name: ObjectName, completion: @escaping (Result<Found, OperationError>) -> Void) {
        self.completion = completion
        open(name)
    }

    /// Goes on behind a link, or a name that leads to a version, that was read already.
    func follow(
        _ link: ObjectHead, at target: ObjectTarget, completion: @escaping (Result<Found, OperationError>) -> Void
    ) {
        self.completion = completion
        self.target = target
        goOn(from: link)
    }

    /// Nothing is heard any more, and nothing more can be read.
    package func end() {
        completion = nil
        read?.end()
        read = nil
    }

    private func open(_ name: ObjectName) {
        find(name) { [weak self] result in
            guard let self, completion != nil else { return }
            switch result {
            case .failure(let error): finish(.failure(error))
            case .success(let target): open(target)
            }
        }
    }

    private func open(_ target: ObjectTarget) {
        self.target = target
        let read = ObjectRead(loop, target: target, wanted: wanted, newest: newest) { [weak self] in
            self?.answered($0)
        }
        self.read = read
        read.start()
    }

    private func answered(_ outcome: ObjectRead.Outcome) {
        guard let read else { return }
        switch outcome {
        case .notFound(let deleted): readKeyAgain(isDeleted: deleted > .never)
        case .unavailable: finish(.failure(OperationError(.unavailable)))
        case .found(let reply):
            guard let object = try? ObjectHead(decoding: reply.head),
                !object.isExpired(by: loop.timestamps) || read.target.opensExpired
            else {
                return finish(.failure(OperationError(.notFound)))
            }
            goOn(from: object, Found(object: object, reply: reply, read: read))
        }
    }

    /// A version can be deleted between the two reads, and another is current then.
    private func readKeyAgain(isDeleted: Bool) {
        // Without a tombstone the version is lost, and an older one must not take its place unasked.
        // Under eventual consistency the pointer may be stale, and a repair would overwrite a newer object.
        guard let (key, before, version) = pointer, isDeleted && !key.isEventual || !missed.contains(version) else {
            return finish(.failure(OperationError(.notFound)))
        }
        guard missed.count < Self.maxMisses else { return finish(.failure(OperationError(.unavailable))) }
        let isDangling = missed.contains(version)
        missed.append(version)
        (pointer, walk, deleteAt) = (nil, before, 0)
        read?.end()
        guard isDangling else { return open(key) }
        VersionStack.repair(loop, key, deleted: version) { [weak self] failure in
            guard let self, completion != nil else { return }
            if failure == nil { open(key) } else { finish(.failure(OperationError(.unavailable))) }
        }
    }

    private func goOn(from object: ObjectHead, _ found: Found? = nil) {
        pointer = nil
        if let version = object.currentVersion, let target {
            pointer = (target, walk, version)
            // Whoever may see the name may see what it leads to.
            walk.enter(version, of: object)
            deleteAt = object.deleteAt
            read?.end()
            return open(target.version(version))
        }
        do throws(OperationError) {
            if let next = try walk.next(after: object) {
                deleteAt = 0
                if let target { find = SegmentCopies.finder(object.segmentCopies, at: target, loop, original: find) }
                read?.end()
                open(next)
            } else if var found {
                if found.object.deleteAt == 0 { found.object.deleteAt = deleteAt }
                finish(.success(found))
            }
        } catch {
            finish(.failure(error))
        }
    }

    private func finish(_ result: Result<Found, OperationError>) {
        let completion = completion
        self.completion = nil
        completion?(result)
    }
}
