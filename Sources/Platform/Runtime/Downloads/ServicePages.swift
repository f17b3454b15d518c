package import Access
import Glibc
package import HTTPClient
package import NIOCore
package import PlatformKit

/// Outbound HTTP for the services: downloads from URLs that users give, and requests to identity providers.
package final class ServicePages: WebPages, ImageDownloads {
    private let client = HTTPClient()
    private let allowedNetworks: @Sendable () -> [AddressRange]

    private static let maxRedirects = 5
    /// A download that brings fewer bytes in a minute fails, so that a trickle cannot hold a thread.
    private static let minBytesPerMinute = 64 << 10
    /// An unreachable host is reported after this time whatever the cause, so that timing reveals nothing about
    /// internal networks. Longer than the connect timeout.
    private static let refusalDelay = Duration.seconds(11)
    private static let providerTimeout = Duration.seconds(10)

    /// - Parameter allowedNetworks: internal networks that downloads may come from as well.
    package init(allowedNetworks: @escaping @Sendable () -> [AddressRange]) { self.allowedNetworks = allowedNetworks }

    package func isAddress(_ text: String) -> Bool { HTTPURL(text) != nil }

    package func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        try downloadForUser(address, token: token) { _, next in try take(next) }
    }

    package func download<Result>(
        _ request: ImageDownload,
        _ take: (_ length: Int64?, _ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        guard request.isFromCatalog else {
            return try downloadForUser(request.address, token: request.token, confirmsEnd: request.confirmsEnd, take)
        }
        var outgoing = try Self.downloadRequest(request.address)
        outgoing.deadline = request.timeout.map { .now + $0 }
        let url = outgoing.url
        // No user chose the URL, so the cause of a failure can be shown.
        func reporting<Value>(_ body: () throws -> Value) throws -> Value {
            do { return try body() } catch let error as HTTPClientError {
                throw client.isClosed ? Fault.ending : Fault(502, "Downloading \(url) has failed: \(error).")
            }
        }
        let stream = try reporting { try ResumingDownload(outgoing, client: client) }
        guard stream.status == 200 else {
            throw Fault(502, "Downloading \(url) has failed: the response has status \(stream.status).")
        }
        return try take(stream.length) { try reporting { try stream.next().map { ByteBuffer(bytes: $0) } } }
    }

    private func downloadForUser<Result>(
        _ address: String, token: String?, confirmsEnd: Bool = false,
        _ take: (_ length: Int64?, _ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        var request = try Self.downloadRequest(address)
        request.headers = token.map { [HTTPField("X-Auth-Token", $0)] } ?? []
        request.allowsAddress = { [allowed = allowedNetworks()] in AddressRange.isPublic($0, orIn: allowed) }
        let url = request.url
        let start = ContinuousClock.now
        let stream = try reportingImportFailure(of: url, since: start) {
            try ResumingDownload(request, client: client, confirmsEnd: confirmsEnd)
        }
        guard stream.status == 200 else {
            throw Self.importFailure("\(url.authority) responded with status \(stream.status)")
        }
        return try take(stream.length) { [self] in
            try reportingImportFailure(of: url, since: start) { try stream.next().map { ByteBuffer(bytes: $0) } }
        }
    }

    private static func downloadRequest(_ address: String) throws -> HTTPClientRequest {
        guard let url = HTTPURL(address) else { throw importFailure("the URL is not valid") }
        var request = HTTPClientRequest("GET", url)
        request.maxRedirects = maxRedirects
        request.minProgressBytes = minBytesPerMinute
        return request
    }

    /// Posts JSON to a user's webhook, under the address rules of downloads, and returns the status.
    package func post(_ body: [UInt8], to url: HTTPURL, requestID: String) throws -> Int {
        let policy = Webhook.Policy(
            addresses: .publicOrIn(allowedNetworks()), timeout: Self.providerTimeout, maxResponseBytes: nil,
            headers: [HTTPField("X-OpenStack-Request-ID", requestID)])
        return try Webhook(url).post(body, policy, through: client).code
    }

    private func reportingImportFailure<Value>(
        of url: HTTPURL, since start: ContinuousClock.Instant, _ body: () throws -> Value
    ) throws -> Value {
        do { return try body() } catch let error as HTTPClientError {
            if error.kind == .unreachable {
                while ContinuousClock.now < start + Self.refusalDelay, !client.isClosed { usleep(100_000) }
            }
            guard !client.isClosed else { throw Fault.ending }
            guard error.kind == .unreachable else { throw Self.importFailure(error.description) }
            throw Self.importFailure(
                "\(url.authority), or a host that it redirects to, can't be reached: it does not respond, has no "
                    + "valid certificate, or has no public address", detail: error.description)
        }
    }

    private static func importFailure(_ reason: String, detail: String? = nil) -> Fault {
        Fault(400, "The import has failed: \(reason).", detail: detail)
    }

    /// Sends a request to a server that an operator has named, in any network. Redirects are not followed.
    package func ask(_ question: WebQuestion) throws -> [UInt8] {
        func failure(_ reason: String, status: UInt16 = 503) -> Fault {
            Fault(
                status, "A remote server is unavailable. Try again later.",
                detail: "the request to \(question.address) failed: \(reason)")
        }
        let form = question.body
        var headers = [(name: "Accept", value: "application/json")] + question.headers
        if form != nil { headers.append(("Content-Type", "application/x-www-form-urlencoded")) }
        let response: HTTPClientResponse
        do {
            var request = try HTTPClientRequest(
                form == nil ? "GET" : "POST", url: question.address, headers: headers,
                deadline: .now + Self.providerTimeout)
            request.maxResponseBytes = WebQuestion.longestAnswer
            response = try client.send(request, body: form.map { .bytes(Array($0.utf8)) } ?? .none)
        } catch {
            throw client.isClosed ? Fault.ending : failure("\(error)")
        }
        guard response.status == 200 else { throw failure("it responded with status \(response.status)", status: 502) }
        return response.body
    }

    /// Cancels running requests.
    package func close() { client.close() }
}
