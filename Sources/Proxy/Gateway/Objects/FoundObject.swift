import Access
import Daemon
import HTTPServer
import JSON
package import NIOCore
import S3Protocol
package import StorageWire

/// An object behind its pointers and symlinks, whose own ACL allows the read. Only `open` leads to its bytes.
package struct FoundObject {
    package let permit: ObjectPermit
    package let options: ReadOptions
    private let stored: OpenRecord

    private static let damagedManifest = OperationError(StorageFailure(.corrupt, "a manifest can't be read"))

    /// Applies the permit's condition on the object's own ACL.
    init(_ permit: ObjectPermit, _ options: ReadOptions, _ stored: OpenRecord) throws(OperationError) {
        try permit.confirm(stored.head)
        self.permit = permit
        self.options = options
        self.stored = stored
    }

    package var request: ProxyRequest { permit.request }
    private var loop: ProxyLoop { permit.loop }
    /// As it is stored.
    package var head: ObjectHead { stored.head }
    package var name: ObjectName { ObjectName(head.account, head.container, head.clientName) }
    /// When its record was last written.
    package var timestamp: Timestamp { stored.reply.timestamp }
    /// What `Last-Modified` shows.
    package var date: ObjectDate { request.date(of: stored.record.modified(for: request.call.api)) }
    /// For a version that is restored from this one.
    package var retentionSource: SegmentRetention.Source {
        SegmentRetention.Source(place: stored.target, copies: head.segmentCopies)
    }

    /// Resolves a manifest, checks the client's key and unlocks the body.
    ///
    /// - Parameter wantsManifest: overrides the option.
    package func open(wantsManifest: Bool? = nil) async throws -> OpenObject {
        var view = ObjectView(head, stored.record.type)
        if !head.isPlain { try await resolve(&view, wantsManifest: wantsManifest ?? options.wantsManifest) }
        if options.stopsAtRedirect, let location = head.item(S3Item.redirect) {
            throw WebsiteRedirect(location: location)
        }
        if request.call.api == .s3, let number = options.partNumber?.decimal { try view.selectS3Part(number) }
        if wantsCiphertext, let ciphertext = try await findCiphertext() {
            return OpenObject(permit, options, stored, view, ciphertext: ciphertext)
        }
        return OpenObject(permit, options, needsKey ? try await unlock() : stored, view)
    }

    /// The manifest of a static large object, which is never encrypted. In a fork, it names the fork's segments.
    package func readManifest() async throws -> ByteBuffer {
        let text = try await readStoredManifest()
        return head.hasInheritedLinks
            ? ByteBuffer(bytes: head.meaning(ofManifest: Array(text.readableBytesView))) : text
    }

    private func readStoredManifest() async throws -> ByteBuffer {
        guard head.isStaticManifest else { throw Self.damagedManifest }
        let text = await stored.readAll()
        try request.checkConnected()
        guard let text else { throw Self.damagedManifest }
        return text
    }

    // MARK: Encryption

    /// Clients send HEAD before they delete, which must work without the key manager's key.
    private var needsKey: Bool {
        guard options.customerKey == nil else { return true }
        return head.item(S3Item.encryption) != nil && (options.wantsBody || head.bodyLock?.keyID == nil)
    }

    private func unlock() async throws -> OpenRecord {
        try request.checkConnected()
        let key = await Result(awaiting: { () async throws(EncryptionProblem) in
            try await loop.keys.key(of: head, by: request)
        })
        try request.checkConnected()
        do {
            return try stored.unlocked(with: options.customerKey, managed: key)
        } catch {
            throw OperationError(key: error)
        }
    }

    /// A site that is being recovered fetches its SSE-C objects as they are stored, because neither site has the keys.
    private var wantsCiphertext: Bool {
        request.head.value(of: "x-ringfort-accept-ciphertext")?.isTrueValue == true && request.isRead
            && request.call.api == .s3 && options.customerKey == nil
    }

    /// `nil` without SSE-C, or without the right to replicate. Each part has its own; without a number, the first.
    ///
    /// Whoever holds a presigned URL could have added the header.
    private func findCiphertext() async throws -> Ciphertext? {
        guard let own = Ciphertext(of: head), head.isPlain || head.upload != nil, name == permit.name,
            request.identity != nil, request.requester.signature?.isPresigned != true,
            try await permit.allows(.replicateObject)
        else { return nil }
        guard head.isStaticManifest, !options.wantsBody else { return own }
        let place = stored.target
        let parts = try await TransferredObject(loop, place)?.segments() ?? []
        let index = Int(clamping: options.partNumber?.decimal ?? 1) - 1
        guard parts.indices.contains(index), let part = try await loop.records.find(place.beside(parts[index].object))
        else { throw OperationError(StorageFailure(.corrupt, "a part is missing")) }
        return Ciphertext(of: part.head)
    }

    // MARK: Large objects

    private func resolve(_ view: inout ObjectView, wantsManifest: Bool) async throws {
        if head.isStaticManifest {
            try await wantsManifest ? showManifest(in: &view) : resolveStatic(&view)
        } else if let path = head.dynamicManifest, !wantsManifest, !options.keepsPointer {
            try await resolveDynamic(path, &view)
        }
    }

    private func showManifest(in view: inout ObjectView) async throws {
        if !options.isRaw { view.contentType = Array("application/json; charset=utf-8".utf8)[...] }
        // Clients delete the segments that they find in it, which must not be those of a fork's parent.
        guard options.isRaw || options.wantsManifest && options.readsBody && head.hasInheritedLinks else { return }
        var manifest = Array(try await readManifest().readableBytesView)
        if head.hasInheritedLinks { manifest = SharedSegments.shown(manifest, of: head) }
        guard let text = options.isRaw ? StaticManifest.clientForm(of: manifest) : manifest else {
            throw Self.damagedManifest
        }
        view.etag = ByteText.hex(BodyDigest.md5(text))
        view.size = UInt64(text.count)
        view.body = .text(ByteBuffer(bytes: text))
    }

    private func resolveStatic(_ view: inout ObjectView) async throws {
        let part = try partNumber()
        let type = stored.record.type
        guard let whole = type.manifest else { throw Self.damagedManifest }
        view.etag = whole.etag
        view.size = UInt64(clamping: whole.size)
        view.isLarge = true
        view.upload = whole.upload
        view.segmentCopies = type.segmentCopies
        guard options.wantsBody || part != nil else { return }
        let manifest = try await parsedManifest()
        view.body = .segments { manifest.source }
        view.part = part.map { ObjectView.Part($0, of: manifest.text) }
    }

    private func parsedManifest() async throws -> ParsedManifest {
        let hash = stored.target.hash
        let written = stored.reply.dataTimestamp
        if let known = loop.manifests.manifest(of: hash, etag: head.etag, written: written) { return known }
        let manifest = ParsedManifest(Array(try await readStoredManifest().readableBytesView))
        loop.manifests.add(manifest, of: hash, etag: head.etag, written: written)
        return manifest
    }

    private func partNumber() throws(OperationError) -> Int? {
        guard let text = options.partNumber else { return nil }
        guard let number = text.signedDecimal, number > 0 else {
            throw OperationError(.invalid, "Part number must be an integer greater than 0")
        }
        guard !request.head.contains(.range) else {
            throw OperationError(.invalid, "Range requests are not supported with part number queries")
        }
        return Int(number)
    }

    /// - Parameter path: `container/prefix`, from `X-Object-Manifest`.
    private func resolveDynamic(_ path: [UInt8], _ view: inout ObjectView) async throws {
        let names = PercentEncoding.decoded(path).split(
            separator: UInt8(ascii: "/"), maxSplits: 1, omittingEmptySubsequences: false)
        guard names.count == 2 else { throw OperationError(.conflict) }
        let prefix = Array(names[1])
        let action: AccessAction = request.call.api == .swift ? .listBucket : .listSegments
        let named = ObjectName(account: head.account, container: Array(names[0]), object: [])
        let container = permit.bucket.place(of: named).container
        let table = try await request.gate.permit(
            action, onBucket: container, in: head.account, conditions: ["s3:prefix": prefix]
        ).table
        let page = try await ListedSegments.list(loop, table, prefix: prefix)
        guard let sum = ListedSegments.sum(page) else { throw OperationError(.unavailable) }
        view.takesRanges = false
        view.body = .segments { [loop] in ListedSegments(loop, table, prefix: prefix, first: page) }
        view.isLarge = !page.isFull
        view.size = page.isFull ? nil : UInt64(clamping: sum.size)
        view.etag = page.isFull ? [] : sum.etag
    }
}

extension ObjectView {
    /// Applies the S3 API's rules to the part that was asked for.
    fileprivate mutating func selectS3Part(_ number: UInt64) throws(NoSuchPart) {
        if let found = part {
            guard number <= found.count else { throw NoSuchPart() }
            // The part exists, and is empty.
            if found.range == nil { part?.range = 0..<0 }
        } else if let size {
            // An object that was uploaded in one piece is its own first part.
            guard number == 1 else { throw NoSuchPart() }
            if size > 0 { part = Part(range: 0..<size, count: 0) }
        }
    }
}

extension ObjectView.Part {
    fileprivate init(_ number: Int, of manifest: [UInt8]) {
        self.init(count: 0)
        var offset: UInt64 = 0
        var elements = JSONElements(of: manifest)
        while let element = try? elements?.next(), let segment = StaticManifest.segment(element) {
            let end = offset + UInt64(clamping: segment.length)
            count += 1
            if count == number {
                // An empty part has no Content-Range.
                if end > offset { range = offset..<end }
                checksum = element["checksum"]?.string.flatMap { ObjectChecksum(stored: Array($0.utf8)) }
            }
            offset = end
        }
    }
}
