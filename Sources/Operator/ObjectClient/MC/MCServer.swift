import Cryptography
import Glibc
import HTTPClient
import JSON
import LocalNode

/// `mc ready`, `ping`, `admin info`, `admin config` and `admin service`
enum MCServer {
    private static let probeTimeout = Duration.seconds(5)
    private static let restartTimeout = Duration.seconds(60)

    /// Waits without a limit, as MinIO's `mc` does.
    static func ready(_ call: MCCall) throws {
        let path =
            (call.line.has("cluster-read") ? "cluster/read" : "cluster")
            + (call.line.has("maintenance") ? "?maintenance=true" : "")
        try wait(for: path, call, until: nil)
        call.report("The cluster '\(call.arguments[0])' is ready", ["alias": call.arguments[0], "healthy": true])
    }

    /// Fails if the last request did.
    static func ping(_ call: MCCall) throws {
        let client = try call.target(call.arguments[0]).client
        let (count, maxErrors) = (try call.line.number("count"), try call.line.number("error-count"))
        let interval = try call.line.number("interval") ?? 1
        var errors = 0
        for number in 1... {
            let problem = try probe("live", client)
            errors = problem == nil ? 0 : errors + 1
            let status = problem == nil ? "ok" : "failed"
            call.report(
                "\(number): \(client.endpoint.url)   status=\(status)",
                ["counter": String(number), "servers": [["status": status]]])
            Terminal.flush()
            if let problem, number == count || errors == maxErrors { throw CommandError(problem) }
            if number == count || (problem == nil && call.line.has("exit")) { return }
            sleep(UInt32(interval))
        }
    }

    static func info(_ call: MCCall) throws {
        let info = try call.admin().document("info")
        let servers = (info["servers"]?.array ?? []).flatMap { server in
            [
                "\(String(listing: server["endpoint"])) is \(String(listing: server["state"]))",
                "   Uptime: \(Terminal.duration(Int64(server["uptime"]?.integer ?? 0)))",
                "   Version: \(String(listing: server["version"]))",
            ]
        }
        call.report(servers, JSONValue(fields: ["info": info]))
    }

    /// `set` or `reset`
    static func configure(_ call: MCCall) throws {
        let admin = try call.admin()
        let text = call.arguments.dropFirst().joined(separator: " ")
        let (method, route) = call.line.verb == "set" ? ("PUT", "set-config-kv") : ("DELETE", "del-config-kv")
        let sealed = try MinIOSealing.seal(Array(text.utf8), password: admin.password, isQuick: true)
        try admin.send(method, route, body: sealed)
        call.report("Saved the settings.")
    }

    static func showConfiguration(_ call: MCCall) throws {
        let admin = try call.admin()
        let sealed = try admin.send("GET", "get-config-kv", ["key": call.arguments[1]])
        let lines = try MinIOSealing.open(sealed, password: admin.password).split(separator: 10).map(\.text)
        call.report(lines, JSONValue(fields: ["lines": lines]))
    }

    /// It always waits for the server.
    static func restart(_ call: MCCall) throws {
        try call.admin().send("POST", "service", ["action": "restart", "type": "2"])
        try wait(for: "cluster", call, until: .now + restartTimeout)
        call.report("Restarted `\(call.arguments[0])`.", ["serverURL": call.arguments[0]])
    }

    private static func wait(for path: String, _ call: MCCall, until deadline: ContinuousClock.Instant?) throws {
        let client = try call.target(call.arguments[0]).client
        var reported: String?
        while let problem = try probe(path, client) {
            if let deadline, .now > deadline { throw CommandError("the server is not ready: \(problem)") }
            if problem != reported { call.warn("Waiting for \(client.endpoint.url): \(problem)") }
            reported = problem
            usleep(500_000)
        }
    }

    /// Returns what is wrong, if anything.
    private static func probe(_ path: String, _ client: S3Client) throws -> String? {
        let url = client.endpoint.scheme + client.endpoint.url.authority + "/minio/health/" + path
        let request = try HTTPClientRequest("GET", url: url, deadline: .now + probeTimeout)
        do {
            let response = try client.http.send(request, body: HTTPClientBody.none)
            return response.isSuccess ? nil : "HTTP \(response.status)"
        } catch { return "\(error)" }
    }
}
