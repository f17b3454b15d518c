import Access
import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

/// GET and HEAD at a bucket's website (`s3.website-domains`): nobody signs, folders have an index, and errors a page.
enum S3WebsiteRead {
    private static let slash = UInt8(ascii: "/")

    static func serve(_ request: ProxyRequest) async throws -> ProxyResponse {
        let (call, gate) = (request.s3, request.gate)
        guard let bucket = try await gate.bucket(named: call.address.bucket ?? []) else {
            throw OperationError(.notFound)
        }
        call.bucketForCORS = bucket
        let (site, path) = (bucket.website, bucket.dialect.key(call.address.key ?? []))
        let key = path.isEmpty || path.last == slash ? path + (site?.index ?? []) : path
        try gate.enter(bucket, key: key.isEmpty ? nil : key)
        guard request.isRead else { throw S3Error(.methodNotAllowed) }
        guard let site else { throw S3Error(.noSuchWebsiteConfiguration) }
        if let rule = site.redirect(path, error: nil) { return redirect(by: rule, request) }
        call.address.key = key
        do {
            return try await serveObject(request)
        } catch  where !request.hasResponded {
            let error = call.error(for: error, of: request)
            call.errorCode = error.code
            if let rule = site.redirect(path, error: error.status) { return redirect(by: rule, request) }
            // Whoever may not list the bucket gets 403 for a missing key, but may still see a folder's index.
            if error.status == 404 || error.status == 403, !path.isEmpty, path.last != slash, let index = site.index,
                await isReadable(path + [slash] + index, in: bucket, request)
            {
                return redirect(to: request.baseURL + [slash] + PercentEncoding.encoded(path) + [slash], 302, request)
            }
            guard 400..<500 ~= error.status, let key = site.errorKey,
                let page = try? await servePage(key, in: bucket, status: error.status, request)
            else { throw error }
            return page
        }
    }

    private static func serveObject(_ request: ProxyRequest) async throws -> ProxyResponse {
        let permit = try await request.gate.admitObject(.getObject)
        var options = try S3ObjectRead.options(of: request)
        options.stopsAtRedirect = true
        do {
            return try await S3ObjectRead.respond(with: S3ObjectRead.open(permit, options))
        } catch let moved as WebsiteRedirect {
            let location = moved.location
            return redirect(to: location.first == slash ? request.baseURL + location : location, 301, request)
        }
    }

    /// Sends the website's error page, whatever the request's conditions and range; `nil` if it does not exist.
    private static func servePage(_ key: [UInt8], in bucket: ContainerFacts, status: Int, _ request: ProxyRequest)
        async throws -> ProxyResponse?
    {
        let permit = try await permitToRead(key, in: bucket, request)
        guard let page = try await permit.open(ReadOptions(of: request)) else { return nil }
        request.objectSize = page.view.size
        return try await page.send(.whole, S3ObjectHeaders.of(page), status: HTTPStatus(rawValue: UInt16(status)))
    }

    private static func isReadable(_ key: [UInt8], in bucket: ContainerFacts, _ request: ProxyRequest) async -> Bool {
        guard let permit = try? await permitToRead(key, in: bucket, request) else { return false }
        return (try? await permit.record()) != nil
    }

    private static func permitToRead(_ key: [UInt8], in bucket: ContainerFacts, _ request: ProxyRequest) async throws
        -> ObjectPermit
    {
        let name = ObjectName(account: bucket.head.account, container: bucket.head.container, object: key)
        return try await request.gate.permit(.getObject, on: name)
    }

    // MARK: Responses without an object

    private static func redirect(by rule: WebsiteConfiguration.Redirect, _ request: ProxyRequest) -> ProxyResponse {
        let scheme = rule.scheme ?? Array((request.isEncrypted ? "https" : "http").utf8)
        let host = rule.host ?? request.head.host ?? Array("localhost".utf8)
        let path = [slash] + PercentEncoding.encoded(rule.key)
        return redirect(to: scheme + Array("://".utf8) + host + path, rule.status, request)
    }

    private static func redirect(to location: [UInt8], _ status: Int, _ request: ProxyRequest) -> ProxyResponse {
        var response = request.response(HTTPStatus(rawValue: UInt16(status)))
        response.headers.append("Location", bytes: location)
        return response
    }

    /// For an error that the website has no page for.
    static func plainPage(for error: S3Error, _ request: ProxyRequest) -> ProxyResponse {
        let title = "\(error.status) \(error.code.rawValue)"
        let message = Markup.escaped(error.message)
        let page = """
            <!DOCTYPE html>
            <html>
            <head><title>\(title)</title></head>
            <body>
            <h1>\(title)</h1>
            <p>\(message)</p>
            <p>Request: \(String(decoding: request.transactionID, as: UTF8.self))</p>
            </body>
            </html>

            """
        return request.response(
            HTTPStatus(rawValue: UInt16(error.status)), contentType: "text/html; charset=utf-8",
            body: ByteBuffer(string: page))
    }
}
