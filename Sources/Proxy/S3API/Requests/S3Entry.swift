import Access
package import HTTPServer
import NIOCore
package import Proxy
import S3Protocol

/// Starts the requests of the S3 API: finds what they name, who has signed them, and their route. Bound to its event loop.
package final class S3Entry {
    private let gateway: Gateway
    private let signers = KnownSigners()

    package init(gateway: Gateway) {
        self.gateway = gateway
    }

    static let website = RouteDescription(name: "S3 website", methods: [.get])

    package static var routes: [RouteDescription] {
        let all = S3Route.serviceRoutes + S3Route.bucketRoutes + S3Route.objectRoutes + [S3Route.preflight]
        return all.map { RouteDescription(name: $0.name, methods: [$0.method]) } + [website]
    }

    /// Whether a request is one of the S3 API by its signature. Those without one are only known by their path, which is none of the Swift API.
    package static func isMeant(by head: RequestHead) -> Bool {
        if head.contains(.authorization) {
            return head.withFirst(.authorization) { value in
                value.map { $0.hasPrefixIgnoringCase("AWS ") || $0.hasPrefixIgnoringCase("AWS4-") } ?? false
            }
        }
        return head.withPathAndQuery { target in
            guard let mark = target.firstIndex(of: UInt8(ascii: "?")) else { return false }
            return (mark..<target.count).contains { index in
                guard target[index] == UInt8(ascii: "?") || target[index] == UInt8(ascii: "&") else { return false }
                let rest = UnsafeRawBufferPointer(rebasing: target[(index + 1)...])
                return rest.hasPrefixIgnoringCase("X-Amz-Algorithm=") || rest.hasPrefixIgnoringCase("X-Amz-Signature=")
                    || rest.hasPrefixIgnoringCase("AWSAccessKeyId=")
            }
        }
    }

    /// Whether a path that is none of the Swift API may name a bucket, or all of them.
    package static func mayName(_ path: some Collection<UInt8>) -> Bool {
        guard path.first == UInt8(ascii: "/") else { return false }
        let name = path.dropFirst().prefix { $0 != UInt8(ascii: "/") && $0 != UInt8(ascii: "?") }
        return path.count == 1 || S3BucketName.isValid(Array(name))
    }

    /// Whether a request is a form upload to a bucket, which may have the name of one of the store's own pages.
    package static func isFormUpload(_ head: RequestHead) -> Bool {
        guard head.method == .post, head.first(.contentType)?.hasPrefixIgnoringCase("multipart/form-data") ?? false
        else { return false }
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        return mayName(path) && !path.dropFirst().dropLast().contains(UInt8(ascii: "/"))
    }

    /// - Parameter bucket: that the host names; the path is the key then.
    package func accept(_ received: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, bucket: [UInt8]? = nil)
        -> ProxyRequest
    {
        let call = S3Call()
        var (head, requester) = (received, Requester.anonymous)
        do throws(S3Error) {
            let presigner = signers.presigner(of: received, gateway)
            if presigner == nil {
                guard let parameters = try? QueryParameters(received) else {
                    throw S3Error(.invalidRequest, "Too many query parameters.")
                }
                call.parameters = parameters
            }
            call.address = try address(of: received, bucketOfHost: bucket)
            // A browser's preflight request is not signed, whatever its URL says.
            if received.method != .options {
                do throws(S3Error) {
                    requester =
                        if let presigner { presigner } else {
                            try signer(of: received, call, exchange, bucketOfHost: bucket)
                        }
                } catch {
                    // MinIO ignores an ACL, so its clients add one that nobody has signed.
                    guard error.details == [S3Error.Detail("HeadersNotSigned", "x-amz-acl".utf8)],
                        loop.standardDialect.isMinIO
                    else { throw error }
                    head = received.withoutFields { name, _ in name.equalsIgnoringCase("x-amz-acl") }
                    requester = try signer(of: head, call, exchange, bucketOfHost: bucket)
                }
            }
            head = try effectiveHead(of: head, call.parameters, requester.signature)
            if call.address.bucket == nil, head.method == .get, let name = head.value(of: TigrisHeaders.snapshot) {
                guard S3BucketName.isValid(name) else { throw S3Error(.invalidBucketName) }
                call.address.bucket = name
            }
            let route = try S3Route.find(head, call.address, call.parameters)
            call.headerGroups = try S3Inputs.check(head, call.parameters, of: route.inputs)
            call.task = .route(route)
        } catch {
            call.task = .refuse(error)
        }
        return start(head, exchange, from: requester, call, loop)
    }

    /// - Parameter bucket: whose website it is.
    package func acceptSite(_ head: RequestHead, _ loop: ProxyLoop, _ exchange: HTTPExchange, bucket: [UInt8])
        -> ProxyRequest
    {
        let call = S3Call()
        call.isWebsite = true
        do throws(S3Error) {
            call.address = try address(of: head, bucketOfHost: bucket)
            call.task = .website
        } catch {
            call.task = .refuse(error)
        }
        return start(head, exchange, from: .anonymous, call, loop)
    }

    private func start(
        _ head: RequestHead, _ exchange: HTTPExchange, from requester: Requester, _ call: S3Call, _ loop: ProxyLoop
    ) -> ProxyRequest {
        let request = ProxyRequest(
            head, exchange, from: requester, call: call, transactionID: gateway.transactionID(extra: nil),
            gateway: gateway, loop: loop)
        request.start()
        return request
    }

    private func address(of head: RequestHead, bucketOfHost bucket: [UInt8]?) throws(S3Error) -> S3Address {
        let end = UInt8(ascii: "?")
        if let bucket {
            let path = [UInt8(ascii: "/")] + bucket + head.pathAndQuery.prefix { $0 != end }
            return try S3Address(path: path, constraints: gateway.constraints)
        }
        let address = head.withPathAndQuery { target in
            let path = UnsafeRawBufferPointer(rebasing: target[..<(target.firstIndex(of: end) ?? target.count)])
            return Result { () throws(S3Error) in try S3Address(path: path, constraints: gateway.constraints) }
        }
        return try address.get()
    }

    private func signer(of head: RequestHead, _ call: S3Call, _ exchange: HTTPExchange, bucketOfHost bucket: [UInt8]?)
        throws(S3Error) -> Requester
    {
        do {
            return try signers.requester(of: head, call.parameters, bucketOfHost: bucket, from: exchange, gateway)
        } catch {
            call.failedSignIn = error.signIn
            throw error.error
        }
    }

    /// The head as handlers and policies see it.
    private func effectiveHead(of received: RequestHead, _ parameters: QueryParameters, _ signature: RequestSignature?)
        throws(S3Error) -> RequestHead
    {
        let isPresigned = signature?.isPresigned ?? false
        if isPresigned, signature?.isVersion4 == false, let subresource = S3Route.subresource(in: parameters),
            !S3Signature.version2Covers(subresource)
        {
            // Whoever has the URL may have added it.
            throw S3Error(.accessDenied, "A URL with ?\(subresource) needs a signature of version 4")
        }
        let head = (isPresigned ? try received.withPresignedHeaders(parameters) : received).withoutEmptyS3Headers
        // Such as from a variable that was not set: the object would be replaced or deleted whatever it is.
        if head.method != .get, head.method != .head, head.first("if-match") != nil, !Preconditions(head).hasTags {
            throw S3Error(.invalidArgument, "If-Match is empty")
        }
        return head
    }
}
