import Access
import HTTPServer
import NIOCore
import Proxy
import StorageWire

/// POST or DELETE with `bulk-delete`. Each line of the body names an object or a container, which needs its own permit.
enum SwiftBulkDelete {
    static func run(_ request: ProxyRequest) async throws -> ProxyResponse {
        // Nobody may delete anything without a token, and many names are much work.
        guard let account = request.endpoint.account, request.identity != nil else {
            throw OperationError(.unauthenticated)
        }
        let (head, constraints) = (request.head, request.constraints)
        let format = (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text
        let type = head.value(of: "content-type") ?? []
        guard type.isEmpty || type.hasPrefixIgnoringCase("text/plain") else {
            return refuse(request, OperationError(.notAcceptable), format)
        }
        guard head.isChunked || head.contentLength != nil else {
            return refuse(request, OperationError(.lengthRequired), format)
        }
        // Every byte of a name may be percent-encoded.
        let maxLine = 3 * (constraints.maxContainerNameLength + constraints.maxObjectNameLength + 2)
        let body = try await request.readBody(limit: min(16 << 20, constraints.maxDeletesPerRequest * maxLine))
        let items: [BulkDeletion.Item]
        do { items = try parse(body, limit: constraints.maxDeletesPerRequest) } catch {
            return refuse(request, error, format)
        }

        let response = SlowResponse(request, format)
        let deletion = BulkDeletion(request, account: account)
        // A container can be deleted only after its objects.
        await deletion.run(items.filter { !$0.isContainer })
        await deletion.run(items.filter(\.isContainer))
        return response.finish(deletion.finish())
    }

    private static func parse(_ body: ByteBuffer, limit: Int) throws(OperationError) -> [BulkDeletion.Item] {
        let text: [UInt8] = SavedText.utf8(Array(body.readableBytesView))
        // A carriage return could also be part of a name, and a wrong guess would delete something else.
        guard text.contains(UInt8(ascii: "\n")) || !text.trimmed.contains(UInt8(ascii: "\r")) else {
            throw OperationError(.invalid, "Lines must end with LF or CRLF; write a CR in a name as %0D")
        }
        var items: [BulkDeletion.Item] = []
        for (number, line) in text.split(separator: UInt8(ascii: "\n"), maxSplits: limit).enumerated() {
            guard number < limit || line.allSatisfy({ $0 <= 32 }) else {
                throw OperationError(.tooLarge, "Maximum Bulk Deletes: \(limit) per request")
            }
            let path = PercentEncoding.decoded(line.trimmed).drop { $0 == UInt8(ascii: "/") }
            if !path.isEmpty { items.append(BulkDeletion.Item(path: Array(path))) }
        }
        return items
    }

    /// A bulk request has its real status in the body.
    private static func refuse(_ request: ProxyRequest, _ error: OperationError, _ format: ListingFormat)
        -> ProxyResponse
    {
        var report = BulkReport(.delete, status: error.status)
        report.counts = [("Number Deleted", 0), ("Number Not Found", 0)]
        report.fail(error)
        return SlowResponse(request, format).finish(report)
    }
}
