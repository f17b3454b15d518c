import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// GET and HEAD for browsers. In a container that is a website, folders have an index or a listing, and errors have
/// pages. Any other request is served as for a client with a token.
enum SwiftSite {
    static func getObject(_ request: ProxyRequest, _ permit: ObjectPermit) async throws -> ProxyResponse {
        guard let pages = SitePages(of: permit.bucket, for: request) else {
            return try await SwiftObjectRead.get(request, permit)
        }
        var options = SwiftObjectRead.options(of: request)
        options.accepts = { head, _ in !pages.site.isFolder(head) }
        if let object = try await permit.open(options) { return try await SwiftObjectRead.respond(with: object) }
        guard pages.site.hasFolders else { return try await pages.errorPage(.notFound) }
        guard permit.key.last != UInt8(ascii: "/") else { return try await pages.folder(permit.key) }
        let isFolder = await pages.hasObjects(below: permit.key + [UInt8(ascii: "/")])
        return isFolder ? redirectToFolder(request) : try await pages.errorPage(.notFound)
    }

    /// The index needs other rights than the listing, so each gets its own permit.
    static func getContainer(_ request: ProxyRequest) async throws -> ProxyResponse {
        let container = try await request.gate.findContainerOfPath()
        try request.checkConnected()
        guard let container, let pages = SitePages(of: container, for: request), pages.site.hasFolders else {
            // A temporary URL opens objects, and only what a website shows of their container.
            guard request.swift.temporaryURL == nil else { throw TemporaryURL.invalid }
            return try await SwiftContainers.get(request, request.gate.admitBucket(.listBucket))
        }
        guard request.path.last != UInt8(ascii: "/") else { return try await pages.folder([]) }
        _ = try await request.gate.permit(.learnOfContainer, onBucket: pages.container, in: pages.account)
        return redirectToFolder(request)
    }

    /// Drops the parameters of a temporary URL, as OpenStack Swift does: they might open more than was meant.
    private static func redirectToFolder(_ request: ProxyRequest) -> ProxyResponse {
        let base = request.head.host == nil ? [] : request.baseURL
        var headers = request.headers()
        headers.append("Location", bytes: base + (request.swift.requestedPath ?? request.path) + [UInt8(ascii: "/")])
        return ProxyResponse(.movedPermanently, headers)
    }
}

/// The pages of a website, as far as one request may see them.
private struct SitePages {
    let site: Site
    let account: [UInt8]
    let container: [UInt8]
    private let request: ProxyRequest

    /// `nil` if the container is no website for this request.
    init?(of container: ContainerFacts, for request: ProxyRequest) {
        // A signature for one object opens no others.
        if let url = request.swift.temporaryURL, url.prefix == nil { return nil }
        guard let site = Site(container.head) else { return nil }
        self.site = site
        account = container.head.account
        self.container = container.address
        self.request = request
    }

    /// The index of a folder, or else its listing.
    ///
    /// - Parameter prefix: with its slash; empty for the container.
    func folder(_ prefix: [UInt8]) async throws -> ProxyResponse {
        guard let index = site.index else { return try await listing(prefix) }
        switch await find(prefix + index) {
        case .success(let page): return try await SwiftObjectRead.respond(with: page.open())
        case .failure(let error) where error.kind == .notFound && site.hasListings: return try await listing(prefix)
        case .failure(let error): return try await errorPage(error.kind)
        }
    }

    /// The site's own page for an error. Throws the error if there is none that the reader may see.
    func errorPage(_ kind: OperationError.Kind) async throws -> ProxyResponse {
        let status = OperationError(kind).status
        guard let suffix = site.error, request.swift.temporaryURL == nil, status == 401 || status == 404,
            case .success(let found) = await find(Array("\(status)".utf8) + suffix)
        else { throw kind == .notFound ? SwiftObjectRead.missing(request) : OperationError(kind) }
        let page = try await found.open()
        request.objectSize = page.view.size
        let headers = SwiftObjectRead.headers(of: page.head, page.view, modified: page.modified, request)
        return try await page.send(.whole, headers, status: HTTPStatus(rawValue: UInt16(status)))
    }

    /// False also if the reader may not list them.
    func hasObjects(below prefix: [UInt8]) async -> Bool {
        if case .success(let page) = await list(prefix, limit: 1) { page.count > 0 } else { false }
    }

    private func listing(_ prefix: [UInt8]) async throws -> ProxyResponse {
        let page: ListingPage
        switch await list(prefix, limit: ListTable.maximumLimit) {
        case .success(let found): page = found
        case .failure(let error): return try await errorPage(error.kind)
        }
        guard prefix.isEmpty || page.count > 0 else { return try await errorPage(.notFound) }
        var listing = SiteListing(
            site, account: account, container: container, prefix: prefix, hasParent: showsParent(of: prefix),
            query: signature)
        try page.forEach { entry in
            switch entry {
            case .subdirectory(let name): listing.add(folder: name)
            case .row(let row):
                let type = StoredType((try? ObjectRowValue(decoding: row.value))?.contentType ?? [])
                let modified = request.date(of: row.timestamp)
                listing.add(object: row.name, bytes: type.size(of: row.bytes), modified: modified)
            }
        }
        listing.end()
        return ProxyResponse(.ok, request.htmlHeaders(), body: ByteBuffer(bytes: listing.page))
    }

    /// The prefix of a temporary URL may exclude the parent folder.
    private func showsParent(of folder: [UInt8]) -> Bool {
        guard !folder.isEmpty else { return false }
        let end = folder.dropLast().lastIndex(of: UInt8(ascii: "/")).map { $0 + 1 } ?? 0
        return request.swift.temporaryURL?.prefix.map { folder[..<end].starts(with: $0) } ?? true
    }

    /// The parameters of a temporary URL, which the links of a listing need too.
    private var signature: [UInt8] {
        guard request.swift.temporaryURL != nil, let parameters = try? QueryParameters(request.head) else { return [] }
        var query: [UInt8] = []
        for name: StaticString in ["temp_url_prefix", "temp_url_expires", "temp_url_sig", "temp_url_ip_range"] {
            guard let value = parameters.value(of: name) else { continue }
            query += Array((query.isEmpty ? "?\(name)=" : "&\(name)=").utf8) + PercentEncoding.encoded(value)
        }
        return parameters.contains("inline") ? query + Array("&inline".utf8) : query
    }

    // MARK: Reading

    /// Finds a page behind its pointer and its symlinks. Only the errors up to there lead to other pages.
    private func find(_ key: [UInt8]) async -> Result<FoundObject, OperationError> {
        var options = SwiftObjectRead.options(of: request)
        options.wantsLink = false
        options.isSubjectOfResponse = false
        do {
            let name = ObjectName(account: account, container: container, object: key)
            let permit = try await request.gate.permit(.getLinkedObject, on: name)
            return try await permit.find(options).map { .success($0) } ?? .failure(OperationError(.notFound))
        } catch {
            return .failure(request.operationError(error))
        }
    }

    private func list(_ prefix: [UInt8], limit: Int) async -> Result<ListingPage, OperationError> {
        let slash = [UInt8(ascii: "/")]
        do {
            let permit = try await request.gate.permit(
                .listBucket, onBucket: container, in: account, conditions: ["s3:prefix": prefix, "s3:delimiter": slash])
            let address = permit.table.address(permit.table.primaries.first ?? 0)
            let query = ListTable(table: address, limit: limit, prefix: prefix, delimiter: slash)
            return .success(try await permit.list(query.withoutVersions))
        } catch {
            return .failure(request.operationError(error))
        }
    }
}
