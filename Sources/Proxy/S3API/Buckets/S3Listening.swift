import HTTPServer
import JSON
import NIOCore
import Proxy
import S3Protocol

/// MinIO's ListenBucketNotification and ListenNotification: a response that never ends, with a line for each event.
enum S3Listening {
    private static let pollInterval = TimeAmount.milliseconds(50)
    /// In seconds, whatever the client asks for. Only a write shows that a client has vanished.
    private static let maxPing: UInt64 = 10
    /// In bytes.
    private static let maxFilterLength = 1024
    /// Events that MinIO has, and nobody would ever get here.
    private static let absentEvents = [
        "s3:Replication:", "s3:ObjectRestore:", "s3:ObjectTransition:", "s3:Scanner:", "s3:ObjectAccessed:",
        "s3:ObjectRemoved:", "s3:LifecycleDelMarkerExpiration:",
    ]

    static func listenToBucket(_ request: ProxyRequest, _ permit: BucketPermit) async throws -> ProxyResponse {
        let (selection, ping) = try parse(request)
        return try await stream(EventListener(permit, selection), ping: ping, request)
    }

    static func listenToAll(_ request: ProxyRequest, _ permit: AccountPermit) async throws -> ProxyResponse {
        let (selection, ping) = try parse(request)
        return try await stream(EventListener(permit, selection), ping: ping, request)
    }

    private static func parse(_ request: ProxyRequest) throws(S3Error) -> (EventListener.Selection, ping: TimeAmount) {
        if let signature = request.requester.signature, !signature.isVersion4, signature.isPresigned {
            // Whoever has the URL of a listing may have added it.
            throw S3Error(.accessDenied, "A URL with ?events needs a signature of version 4")
        }
        let parameters = request.s3.parameters
        let prefix = Array(parameters.value(of: "prefix") ?? [])
        let suffix = Array(parameters.value(of: "suffix") ?? [])
        guard prefix.count <= maxFilterLength, suffix.count <= maxFilterLength else {
            throw S3Error(.invalidArgument, "A prefix or a suffix has at most \(maxFilterLength) bytes")
        }
        guard let ping = parameters.value(of: "ping").map({ $0.decimal }) ?? maxPing, ping > 0 else {
            throw S3Error(.invalidArgument, "ping is a positive number of seconds")
        }
        let events = parameters.all(from: "events").filter { $0.name.equals("events") }
        let names = try names(matching: events.map { String(decoding: $0.value, as: UTF8.self) })
        return (
            EventListener.Selection(names: names, prefix: prefix, suffix: suffix), .seconds(Int64(min(ping, maxPing)))
        )
    }

    /// - Parameter patterns: such as `s3:ObjectCreated:Put`, or `s3:ObjectCreated:*` for all of a kind.
    static func names(matching patterns: [String]) throws(S3Error) -> [LiveEvent.Name] {
        func matches(_ pattern: String, _ name: LiveEvent.Name) -> Bool {
            let kind = name.rawValue.dropFirst("s3:".count).prefix { $0 != ":" }
            return pattern == name.rawValue || pattern == "s3:\(kind):*"
        }
        for pattern in patterns where !LiveEvent.Name.allCases.contains(where: { matches(pattern, $0) }) {
            let isAbsent = absentEvents.contains { pattern.hasPrefix($0) }
            throw S3Error(
                isAbsent ? .notImplemented : .invalidArgument, "The event is not supported for notifications",
                details: [S3Error.Detail("Event", pattern.utf8)])
        }
        return LiveEvent.Name.allCases.filter { name in patterns.contains { matches($0, name) } }
    }

    private static func stream(_ listener: EventListener, ping: TimeAmount, _ request: ProxyRequest) async throws
        -> ProxyResponse
    {
        defer { listener.close() }
        let exchange = request.exchange
        guard exchange.reserveStream(Int64(4 * EventListener.maxBatchBytes)) else { throw OperationError.noMemory }
        try await listener.open()
        var headers = request.headers()
        headers.append("Content-Type", "text/event-stream")
        headers.append("Cache-Control", "no-cache")
        // nginx would hold the lines back.
        headers.append("X-Accel-Buffering", "no")
        request.startResponse(.ok, headers, contentLength: nil)
        do {
            var nextPing = exchange.eventLoop.now
            while true {
                if exchange.eventLoop.now >= nextPing, exchange.isWritable {
                    exchange.write(line(["Records": JSONValue.null]))
                    nextPing = exchange.eventLoop.now + ping
                }
                let events = try await listener.takeEvents()
                for event in events { exchange.write(line(["Records": JSONValue.array([event.record])])) }
                if events.isEmpty { await request.sleep(pollInterval) } else { await request.yield() }
            }
        } catch {
            let reason = request.s3.error(for: error, of: request).message
            exchange.write(line(["Records": JSONValue.null, "Error": JSONValue.string(reason)]))
            await request.yield()
        }
        // After a complete response, MinIO's clients reconnect without telling anybody of the gap.
        exchange.abort()
        return request.finishResponse(.ok)
    }

    private static func line(_ members: KeyValuePairs<String, JSONValue>) -> ByteBuffer {
        ByteBuffer(bytes: JSONValue.object(members.map { JSONMember($0, $1) }).encoded + [UInt8(ascii: "\n")])
    }
}
