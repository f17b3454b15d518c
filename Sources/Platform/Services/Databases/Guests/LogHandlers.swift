import JSON
import PlatformKit

/// The logs of a guest. Publishing copies new lines to a container of the caller, with the caller's token.
struct LogHandlers: Sendable {
    let context: Context

    var routes: [Route] {
        [
            GuestCall.route(context, "GET", "/log", "guest_log_list", needs: nil) { request in
                let logs = request.engine.logs.map { GuestLog(context: context, request: request, declared: $0) }
                return request.call.list("logs", try logs.map { try $0.view() })
            },
            GuestCall.route(context, "POST", "/log", "guest_log_action", needs: nil, act),
        ]
    }

    private func act(_ request: GuestCall) throws -> Reply {
        struct Fields: Decodable {
            let name: String
            let enable, disable, publish, discard: Bool?
        }
        let fields: Fields = try Validation.decode(request.call.body, "log")
        guard let declared = request.engine.logs.first(where: { $0.field("name") == fields.name }) else {
            throw Fault.notFound("Log", fields.name)
        }
        let (enables, disables) = (fields.enable == true, fields.disable == true)
        guard !enables || !disables else { throw Fault.invalid("A log cannot be both enabled and disabled.") }
        let isSystem = declared.field("type") == "SYS"
        guard !isSystem || !enables && !disables else { throw Fault.invalid("A SYS log is always enabled.") }
        // As in Trove, publishing a log also enables it.
        if enables || disables || fields.publish == true && !isSystem {
            try request.guest.send("set_log", ["name": fields.name.stored, "enabled": .bool(!disables)])
        }
        let log = GuestLog(context: context, request: request, declared: declared)
        try Fence(context).exclusively("logs \(request.instance.id)") { fence in
            if fields.discard == true { try log.discard(fence) }
            if fields.publish == true { try log.publish(fence) }
        }
        return Reply(200, ["log": try log.view()])
    }
}

private struct GuestLog {
    private static let container = "database_logs"
    private static let maxMilliseconds = 20_000

    let context: Context
    let request: GuestCall
    let declared: JSONValue

    private var name: String { declared.field("name") }
    private var prefix: String { "\(request.instance.id)/\(request.version.datastoreName)-\(name)/" }
    /// An administrator publishes to another account than the owner.
    private var key: String { "\(request.call.projectID)/\(name)" }

    /// The guest's `cursor`, and the number of `bytes` that have been published.
    private func progress() throws -> JSONValue {
        try context.read { try Instance.require(request.instance.id, in: $0).publishedLogs[key] ?? [:] }
    }

    private func read(after cursor: JSONValue, limit: Int) throws -> JSONValue {
        let arguments: JSONValue = ["name": name.stored, "cursor": cursor, "limit": limit.stored]
        return try request.guest.send("read_log", arguments.withoutNulls, seconds: 20)
    }

    func view() throws -> JSONValue {
        let progress = try progress()
        let result = try read(after: progress["cursor"].stored, limit: 0)
        let (published, pending) = (progress["bytes"]?.integer ?? 0, max(0, result["pending"]?.integer ?? 0))
        var status = published == 0 ? "Ready" : pending > 0 ? "Partial" : "Published"
        if result["enabled"]?.bool != true { status = "Disabled" }
        return [
            "name": name.stored, "type": declared["type"].stored, "status": status.stored,
            "published": published.stored, "pending": pending.stored, "container": Self.container.stored,
            "prefix": prefix.stored, "metafile": .null,
        ]
    }

    func publish(_ fence: Fence) throws {
        let (progress, deadline) = (try progress(), fence.context.monotonic + Self.maxMilliseconds)
        var (cursor, bytes) = (progress["cursor"].stored, [UInt8]())
        while bytes.count < Limits.publishedLogBytes, fence.context.monotonic < deadline {
            let result = try read(after: cursor, limit: 32768)
            bytes += result.field("text").utf8
            cursor = try Guest.token(result["cursor"].stored)
            if result.field("text").isEmpty || result["pending"]?.integer ?? 0 <= 0 { break }
        }
        guard !bytes.isEmpty else { return }
        // Named by its offset, so that a repeated request replaces what an interrupted one has stored.
        let offset = progress["bytes"]?.integer ?? 0
        let object = prefix + "log-" + String("000000000000000\(offset)".suffix(15))
        let lines = bytes.count { $0 == UInt8(ascii: "\n") } + (bytes.last == UInt8(ascii: "\n") ? 0 : 1)
        try store("PUT", "", body: [])
        try store(
            "PUT", "/" + RequestTarget.encoded(object),
            ["Content-Type": "text/plain; charset=utf-8", "X-Object-Meta-Lines": "\(lines)"], body: bytes)
        let next: JSONValue = ["cursor": cursor, "bytes": .integer(offset + bytes.count)]
        try fence.update(request.instance.id) { $0.publishedLogs += [key: next] }
    }

    func discard(_ fence: Fence) throws {
        let deadline = fence.context.monotonic + Self.maxMilliseconds
        while true {
            let listing = try store("GET", "?format=json&limit=100&prefix=\(RequestTarget.encoded(prefix))")
            let objects = (try? JSONValue(parsing: listing))?.array ?? []
            if objects.isEmpty { break }
            guard fence.context.monotonic < deadline else {
                throw Fault(503, "Not all of the log is discarded yet. Try again.")
            }
            for object in objects { try store("DELETE", "/" + RequestTarget.encoded(object.field("name"))) }
        }
        try fence.update(request.instance.id) { $0.publishedLogs += [key: [:]] }
    }

    @discardableResult
    private func store(_ method: String, _ suffix: String, _ headers: [String: String] = [:], body: [UInt8]? = nil)
        throws -> [UInt8]
    {
        let headers = headers.merging(["X-Auth-Token": request.call.header("x-auth-token") ?? ""]) { $1 }
        let path = "/v1/AUTH_\(request.call.projectID)/\(Self.container)\(suffix)"
        let response = try context.configuration.objectStore(method, path, headers, body)
        guard response.status < 300 || response.status == 404 && method != "PUT" else {
            throw Fault(UInt16(clamping: response.status), "The object store responded with \(response.status).")
        }
        return response.status == 404 ? [] : response.body
    }
}
