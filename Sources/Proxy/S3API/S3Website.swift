import Access
import HTTPServer
import NIOCore
import S3Protocol
import StorageWire

/// GET and HEAD at the address of a bucket's website (`s3.website-domains`): nobody signs, folders have an index, and errors have a page.
final class S3SiteGet: S3ObjectGet {
    private var site: WebsiteConfiguration?
    /// As the path has it.
    private var wanted: [UInt8] = []
    /// What a page is shown for.
    private var problem: S3Error?

    /// Which object the path stands for; `nil` when the request is answered.
    func enter(_ facts: ContainerFacts) -> [UInt8]? {
        guard head.method == .get || head.method == .head else {
            fail(S3Error(.methodNotAllowed))
            return nil
        }
        guard let site = facts.website else {
            fail(S3Error(.noSuchWebsiteConfiguration))
            return nil
        }
        self.site = site
        wanted = s3.address.key ?? []
        if let redirect = site.redirect(wanted, error: nil) {
            send(to: redirect)
            return nil
        }
        guard wanted.isEmpty || wanted.last == UInt8(ascii: "/"), let index = site.index else { return wanted }
        return wanted + index
    }

    override func isSentAway(_ object: ObjectHead) -> Bool {
        guard pageStatus == nil, let location = object.item(S3Item.redirect) else { return false }
        send(to: location.first == UInt8(ascii: "/") ? baseURL + location : location, 301)
        return true
    }

    private func send(to redirect: WebsiteConfiguration.Redirect) {
        let scheme = redirect.scheme ?? Array((isEncrypted ? "https" : "http").utf8)
        let host = redirect.host ?? head.host ?? Array("localhost".utf8)
        let key = PercentEncoding.encoded(redirect.key)
        send(to: scheme + Array("://".utf8) + host + [UInt8(ascii: "/")] + key, redirect.status)
    }

    private func send(to location: [UInt8], _ status: Int) {
        finish()
        var headers = headers()
        headers.append("Location", bytes: location)
        respond(HTTPStatus(rawValue: UInt16(status)), headers)
    }

    // MARK: Errors

    /// Answers with a page and not with a document for programs.
    func show(_ error: S3Error) {
        guard problem == nil, let site else { return showPlain(problem ?? error) }
        problem = error
        if let redirect = site.redirect(wanted, error: error.status) { return send(to: redirect) }
        // Callers end their reads once they have reported the error, which would end the page's read too.
        loop.eventLoop.assumeIsolated().execute { [self] in
            if !isGone { showPage(for: error, of: site) }
        }
    }

    private func showPage(for error: S3Error, of site: WebsiteConfiguration) {
        findFolder(error) { [self] isFolder in
            if isFolder { return send(to: baseURL + [47] + PercentEncoding.encoded(wanted) + [47], 302) }
            guard let page = site.errorKey, 400..<500 ~= error.status, let account, let container else {
                return showPlain(error)
            }
            pageStatus = HTTPStatus(rawValue: UInt16(error.status))
            open(ObjectName(account: account, container: container, object: page)) { [self] _ in showPlain(error) }
        }
    }

    /// Whether what is not there is a folder that has an index.
    private func findFolder(_ error: S3Error, then: @escaping (Bool) -> Void) {
        // Whoever may not list the bucket is not told what is missing, but may see the index.
        guard error.status == 404 || error.status == 403, !wanted.isEmpty, wanted.last != UInt8(ascii: "/"),
            let index = site?.index, let account, let container
        else { return then(false) }
        let name = ObjectName(account: account, container: container, object: wanted + [UInt8(ascii: "/")] + index)
        reachReadable(name) { [loop] result in
            guard case .success(let target) = result else { return then(false) }
            ObjectRemoval.find(loop, target) { found in if case .found = found { then(true) } else { then(false) } }
        }
    }

    override func reachShown(_ name: ObjectName, then: @escaping (Result<ObjectTarget, OperationError>) -> Void) {
        reachReadable(name, then: then)
    }

    private func showPlain(_ error: S3Error) {
        finish()
        let title = "\(error.status) \(error.code.rawValue)"
        let message = error.message.replacing("&", with: "&amp;").replacing("<", with: "&lt;")
        let id = String(decoding: transactionID, as: UTF8.self)
        var headers = headers()
        headers.append("Content-Type", "text/html; charset=utf-8")
        respond(
            HTTPStatus(rawValue: UInt16(error.status)), headers,
            body: ByteBuffer(
                string: """
                    <!DOCTYPE html>
                    <html>
                    <head><title>\(title)</title></head>
                    <body>
                    <h1>\(title)</h1>
                    <p>\(message)</p>
                    <p>Request: \(id)</p>
                    </body>
                    </html>

                    """))
    }
}

/// GetBucketWebsite.
final class S3WebsiteGet: GatewayRequest {
    override func run() {
        guard isOwner else { return fail(S3Error(.accessDenied)) }
        readBucket { [self] bucket in
            guard let stored = bucket.item(S3Item.website) else { return fail(S3Error(.noSuchWebsiteConfiguration)) }
            respond(ByteBuffer(bytes: stored))
        }
    }
}

/// PutBucketWebsite.
final class S3WebsitePut: S3DocumentRequest {
    override var longestBody: Int { 256 << 10 }

    override func received(_ document: XMLElement?) throws(S3Error) {
        _ = try WebsiteConfiguration(document)
        let text = document.map { Array($0.written().readableBytesView) } ?? []
        change(S3Item.website, text) { [self] in respond(.ok, headers()) }
    }
}

/// DeleteBucketWebsite.
final class S3WebsiteDelete: GatewayRequest {
    override func run() { change(S3Item.website, []) { [self] in respond(.noContent, headers()) } }
}
