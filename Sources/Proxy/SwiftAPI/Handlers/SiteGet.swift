import Access
import HTTPServer
import NIOCore
import StorageWire

/// GET and HEAD for browsers: where the container is a website, folders have an index or a listing, and errors have pages.
///
/// Everything else is answered as by `SwiftObjectGet` and `ContainerRead`.
final class SiteGet: SwiftObjectGet {
    /// Nobody signs in with a browser, and who has a token may ask for the website.
    static func isMeant(by head: RequestHead) -> Bool {
        if !head.contains(.authToken), !head.contains(.storageToken) { return true }
        return head.value(of: "x-web-mode")?[...].isTrueValue ?? false
    }

    /// The path as the client knows it, where its host names the account or the container: that of `head` has them.
    var requestedPath: [UInt8]?

    override var mayGoOnUncertain: Bool { object == nil }

    private var object: [UInt8]? {
        if case .object(_, _, let object) = endpoint { object } else { nil }
    }

    private var site: Site? {
        // A signature for one object opens no others.
        if let temporaryURL, temporaryURL.prefix == nil { return nil }
        return facts.flatMap { Site($0.head) }
    }

    /// The path as it came.
    private var path: [UInt8] { Array(head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }) }

    // MARK: Containers

    /// The index needs other rights than the listing: they are looked at for each.
    func enterContainer() {
        guard let account, let container else { return fail(OperationError(.notFound)) }
        find(account: account, container: container) { [self] result in
            switch result {
            case .failure(let failure): fail(failure)
            case .success(let facts):
                guard !isGone else { return }
                self.facts = facts
                guard site?.hasFolders ?? false else {
                    // Signatures are for objects, and for what a website shows of them.
                    guard temporaryURL == nil else { return fail(TemporaryURL.invalid) }
                    self.facts = nil
                    return enterPipeline(for: .read)
                }
                guard path.last != UInt8(ascii: "/") else { return showFolder([]) }
                // Who may see nothing of it does not hear that it is there.
                let question = Authorization.Question(
                    action: .read, target: .object, account: account, referrer: head.value(of: "referer"))
                reach(question, container: container) { [self] result in
                    if case .failure(let error) = result { fail(error) } else { redirect() }
                }
            }
        }
    }

    override func run() {
        if object == nil { readContainer() } else { super.run() }
    }

    // MARK: Objects

    override func isShown(_ object: ObjectHead) -> Bool { object.size > 1 || !(site?.isFolder(object) ?? false) }

    override func missing() {
        guard let object, let site, pageStatus == nil else { return super.missing() }
        guard site.hasFolders else { return showError(.notFound) }
        if object.last == UInt8(ascii: "/") { return showFolder(object) }
        let folder = object + [UInt8(ascii: "/")]
        list(folder, limit: 1) { [self] result in
            if case .success(let page) = result, page.readableBytes > 0 { redirect() } else { showError(.notFound) }
        }
    }

    // MARK: Answers

    /// Without the parameters of a temporary URL, as with OpenStack Swift: one that needs this may open more than was meant.
    private func redirect() {
        finish()
        let location = head.host == nil ? [] : baseURL
        var headers = headers()
        headers.append("Location", bytes: location + (requestedPath ?? path) + [UInt8(ascii: "/")])
        respond(.movedPermanently, headers)
    }

    /// - Parameter folder: with its slash; empty for the container.
    private func showFolder(_ folder: [UInt8]) {
        guard let site else { return showError(.notFound) }
        guard let index = site.index else { return showListing(folder, site) }
        show(folder + index) { [self] error in
            if error.kind == .notFound, site.hasListings { showListing(folder, site) } else { showError(error.kind) }
        }
    }

    private func showListing(_ folder: [UInt8], _ site: Site) {
        guard let account, let container else { return }
        list(folder, limit: ListTable.maximumLimit) { [self] result in
            guard case .success(let entries) = result else {
                if case .failure(let error) = result { showError(error.kind) }
                return
            }
            guard folder.isEmpty || entries.readableBytes > 0 else { return showError(.notFound) }
            var listing = SiteListing(
                site, account: account, container: container, prefix: folder,
                hasParent: hasParent(folder), query: signature)
            let isReadable = ListingEntry.forEach(in: entries) { entry in
                switch entry {
                case .subdirectory(let name): listing.add(folder: name)
                case .row(let row):
                    let type = StoredType((try? ObjectRowValue(decoding: row.value))?.contentType ?? [])
                    listing.add(object: row.name, bytes: type.size(of: row.bytes), modified: row.timestamp.ticks)
                }
            }
            guard isReadable else { return fail(StorageFailure(.corrupt, "a listing can't be read")) }
            listing.end()
            finish()
            var headers = headers()
            headers.append("Content-Type", "text/html; charset=UTF-8")
            respond(.ok, headers, body: ByteBuffer(bytes: listing.page))
        }
    }

    /// Whether the folder around this one can be looked at too: a temporary URL may end here.
    private func hasParent(_ folder: [UInt8]) -> Bool {
        guard !folder.isEmpty else { return false }
        let end = folder.dropLast().lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
        return temporaryURL?.prefix.map { folder[..<end].starts(with: $0) } ?? true
    }

    /// What is below a prefix, for whoever may list the container.
    private func list(_ prefix: [UInt8], limit: Int, then: @escaping (Result<ByteBuffer, OperationError>) -> Void) {
        guard let account, let container else { return }
        let question = Authorization.Question(
            action: .read, target: .container, account: account, referrer: head.value(of: "referer"))
        reach(question, container: container) { [self] result in
            if case .failure(let error) = result { return then(.failure(error)) }
            if case .success(let facts) = result {
                let values = ["s3:prefix": prefix, "s3:delimiter": [UInt8(ascii: "/")]]
                if let denial = denial(of: "ListBucket", in: facts, values: values) { return then(.failure(denial)) }
            }
            let table = TableTarget(cluster: loop.cluster, account: account, container: container)
            let query = ListTable(
                table: table.address(table.primaries.first ?? 0), limit: limit, prefix: prefix,
                delimiter: [UInt8(ascii: "/")])
            TableListing.run(loop, table, query.withoutVersions, acceptsMinority: loop.cluster.acceptsMinority) {
                [self] outcome in
                guard !isGone else { return }
                switch outcome {
                case .page(_, _, let entries): then(.success(entries))
                case .unavailable(let failure):
                    log(failure)
                    then(.failure(OperationError(.unavailable)))
                }
            }
        }
    }

    /// The site's own page for an error, if it has one and this reader may see it.
    private func showError(_ kind: OperationError.Kind) {
        let status = OperationError(kind).status
        func end() {
            fail(kind == .notFound ? Preconditions(head).missingError : OperationError(kind))
            finish()
        }
        guard let error = site?.error, temporaryURL == nil, status == 401 || status == 404 else { return end() }
        pageStatus = HTTPStatus(rawValue: UInt16(status))
        show(Array("\(status)".utf8) + error) { _ in end() }
    }

    private func show(_ name: [UInt8], otherwise: @escaping (OperationError) -> Void) {
        guard let account, let container else { return }
        open(ObjectName(account: account, container: container, object: name), otherwise: otherwise)
    }

    /// The parameters of a temporary URL, so that the links of a listing are such ones too.
    private var signature: [UInt8] {
        guard temporaryURL != nil, let parameters = try? QueryParameters(head) else { return [] }
        var query: [UInt8] = []
        for name: StaticString in ["temp_url_prefix", "temp_url_expires", "temp_url_sig", "temp_url_ip_range"] {
            guard let value = parameters.value(of: name) else { continue }
            query += Array((query.isEmpty ? "?\(name)=" : "&\(name)=").utf8) + PercentEncoding.encoded(value)
        }
        return parameters.contains("inline") ? query + Array("&inline".utf8) : query
    }
}
