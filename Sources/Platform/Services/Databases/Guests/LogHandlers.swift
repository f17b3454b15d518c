import JSON
import PlatformKit
import ServiceAPI

/// What to do with a log.
struct LogRequest: Document {
    @Field var name: String
    @Field(.ignoresNull) var enable = false
    @Field(.ignoresNull) var disable = false
    @Field(.ignoresNull) var publish = false
    @Field(.ignoresNull) var discard = false
}

/// A log, with the numbers of its published and pending bytes.
struct LogView: Document {
    static let envelope: Envelope = "log"

    var name = ""
    var type: String?
    var status = ""
    var published = 0
    var pending = 0
    var container = ""
    var prefix = ""
    var metafile = Null()
}

/// The end of a log.
struct LogTailView: Document {
    static let envelope: Envelope = "log"

    var name = ""
    var text = ""
}

/// How far a log has been published.
struct LogProgress: Document {
    @Field(.omitsUnset) var cursor = GuestToken()
    @Field(.omitsUnset) var bytes = 0
}

/// The logs of a guest. Publishing copies new lines to a container of the caller, with the caller's token.
struct LogHandlers: GuestHandlers {
    let context: Context

    var routes: [Route] {
        [
            route(.get, "/log", "guest_log_list", needs: nil, run: list),
            route(.post, "/log", "guest_log_action", needs: nil, run: act),
            route(.get, "/log/{name}", "guest_log_show", needs: nil, run: show),
        ]
    }

    private func list(_ target: GuestCall) throws -> [LogView] {
        try target.engine.logs.map { try GuestLog(context: context, request: target, declared: $0).view() }
    }

    private func declared(_ name: String, _ target: GuestCall) throws -> Engine.Log {
        guard let log = target.engine.logs.first(where: { $0.name == name }) else { throw Fault.notFound("Log", name) }
        return log
    }

    /// A log can quote the data, which a reader of the project may not see.
    private func show(_ target: GuestCall) throws -> LogTailView {
        guard target.call.isAdmin || target.call.caller?.roles.contains("member") == true else {
            throw Fault.forbidden("instance:guest_log_show")
        }
        return try GuestLog(context: context, request: target, declared: declared(target.call["name"], target)).tail()
    }

    private func act(_ target: GuestCall, _ request: LogRequest) throws -> LogView {
        let declared = try declared(request.name, target)
        if request.enable, request.disable { throw Fault.invalid("A log cannot be both enabled and disabled.") }
        let switches = request.enable || request.disable
        let isSystem = declared.type == "SYS"
        guard !isSystem || !switches else { throw Fault.invalid("A SYS log is always enabled.") }
        // As in Trove, publishing a log also enables it.
        if switches || request.publish && !isSystem {
            try target.guest.send(Agent.setLog, Agent.LogSwitch(name: request.name, enabled: !request.disable))
        }
        let log = GuestLog(context: context, request: target, declared: declared)
        try Fence(context).exclusively("logs \(target.instance.id)") { fence in
            if request.discard { try log.discard(fence) }
            if request.publish { try log.publish(fence) }
        }
        return try log.view()
    }
}

/// One log of one guest, and its copy in the object store.
private struct GuestLog {
    /// An entry of a container's listing.
    private struct ListedObject: Document {
        @Field var name: String
    }

    private static let container = "database_logs"
    private static let maxMilliseconds = 20_000

    let context: Context
    let request: GuestCall
    let declared: Engine.Log

    private var name: String { declared.name }
    private var prefix: String { "\(request.instance.id)/\(request.version.datastoreName)-\(name)/" }
    /// An administrator publishes to another account than the owner.
    private var key: String { "\(request.call.projectID)/\(name)" }

    private func progress() throws -> LogProgress {
        try context.instance(request.instance.id).publishedLogs[key] ?? LogProgress()
    }

    private func read(after cursor: GuestToken, limit: Int) throws -> Agent.LogText {
        try request.guest.send(Agent.readLog, Agent.LogRange(name: name, cursor: cursor, limit: limit))
    }

    func view() throws -> LogView {
        let progress = try progress()
        let result = try read(after: progress.cursor, limit: 0)
        let published = progress.bytes
        let pending = max(0, result.pending.value ?? 0)
        var status = published == 0 ? "Ready" : pending > 0 ? "Partial" : "Published"
        if result.enabled.value != true { status = "Disabled" }
        return LogView(
            name: name, type: declared.type, status: status, published: published, pending: pending,
            container: Self.container, prefix: prefix)
    }

    func tail() throws -> LogTailView {
        let deadline = context.monotonic + Self.maxMilliseconds
        var range = Agent.LogRange(name: name, limit: 32768, tail: true)
        var bytes: [UInt8] = []
        while context.monotonic < deadline {
            let result = try request.guest.send(Agent.readLog, range)
            let text = result.text.value ?? ""
            bytes = Array((bytes + text.utf8).suffix(range.limit))
            range.cursor = result.cursor
            if text.isEmpty || result.pending.value ?? 0 <= 0 {
                return LogTailView(name: name, text: String(decoding: bytes, as: UTF8.self))
            }
        }
        throw Fault(503, "The guest has not sent the end of the log in time.")
    }

    func publish(_ fence: Fence) throws {
        var progress = try progress()
        let deadline = fence.context.monotonic + Self.maxMilliseconds
        var bytes: [UInt8] = []
        while bytes.count < DatabaseLimits.publishedLogBytes, fence.context.monotonic < deadline {
            let result = try read(after: progress.cursor, limit: 32768)
            progress.cursor = result.cursor
            guard let text = result.text.value, !text.isEmpty else { break }
            bytes += text.utf8
            if result.pending.value ?? 0 <= 0 { break }
        }
        guard !bytes.isEmpty else { return }
        // Named by its offset, so that a repeated request replaces what an interrupted one has stored.
        let object = prefix + "log-" + String("000000000000000\(progress.bytes)".suffix(15))
        let lines = bytes.count { $0 == UInt8(ascii: "\n") } + (bytes.last == UInt8(ascii: "\n") ? 0 : 1)
        try store("PUT", "", body: [])
        try store(
            "PUT", "/" + RequestTarget.encoded(object),
            ["Content-Type": "text/plain; charset=utf-8", "X-Object-Meta-Lines": "\(lines)"], body: bytes)
        progress.bytes += bytes.count
        try fence.update(request.instance.id) { $0.publishedLogs[key] = progress }
    }

    func discard(_ fence: Fence) throws {
        let deadline = fence.context.monotonic + Self.maxMilliseconds
        while true {
            let listing = try store("GET", "?format=json&limit=100&prefix=\(RequestTarget.encoded(prefix))")
            let objects = (try? [ListedObject](responseBody: JSONValue(parsing: listing))) ?? []
            if objects.isEmpty { break }
            guard fence.context.monotonic < deadline else {
                throw Fault(503, "Not all of the log is discarded yet. Try again.")
            }
            for object in objects { try store("DELETE", "/" + RequestTarget.encoded(object.name)) }
        }
        try fence.update(request.instance.id) { $0.publishedLogs[key] = LogProgress() }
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
