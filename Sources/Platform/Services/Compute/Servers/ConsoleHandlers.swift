import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Opens one console of one server for a while. Only the token's hash is stored.
struct ConsoleToken: Record {
    static let table = "console_token"
    static let lifetime = 600 * Moment.second
    /// Of one server. A further token displaces the oldest.
    static let maxCount = 100

    let id: String
    let serverID: ServerID
    let kind: String
    let expiresAt: Int64

    static func hash(_ token: String) -> String { hexDigest("SHA256", of: Array(token.utf8)) }

    static func target(of token: String, at now: Int64, in rows: SQLConnection) throws -> ConsoleTarget? {
        guard let found = try find(hash(token), in: rows), found.expiresAt > now,
            let kind = ConsoleTarget.Kind(rawValue: found.kind), let server = try Server.find(found.serverID, in: rows),
            server.deletedAt == nil, let host = try Host.find(named: server.host, in: rows)
        else { return nil }
        return ConsoleTarget(guest: server.id.text, kind: kind, address: host.address)
    }
}

/// Looking inside a guest: its console log and remote consoles.
struct ConsoleHandlers: Sendable {
    let context: Context

    private static let rule = Rule.writer("os-remote-consoles")

    var routes: [Route] {
        [
            Route(.post, "/servers/{id}/remote-consoles", Self.rule, .since(6), run: create),
            Route(.get, "/os-console-auth-tokens/{token}", .admin("os-console-auth-tokens"), run: showToken),
        ]
    }

    var actions: [RouteAction] {
        [
            RouteAction("os-getConsoleOutput", .writer("os-console-output"), .returns("output"), run: output),
            legacy("os-getVNCConsole", "vnc"), legacy("os-getSerialConsole", "serial"),
            legacy("os-getSPICEConsole", "spice"),
        ]
    }

    private func legacy(_ name: String, _ kind: String) -> RouteAction {
        RouteAction(name, Self.rule, [.until(5), .returns("console")]) { (call, request: LegacyConsoleRequest) in
            try open(kind, type: request.type, call)
        }
    }

    private func create(_ call: Call, _ request: RemoteConsoleRequest) throws -> RemoteConsoleView {
        try open(request.kind, type: request.type, call)
    }

    private func showToken(_ call: Call) throws -> ConsoleTokenView {
        let target = try context.read { try ConsoleToken.target(of: call["token"], at: context.world.now, in: $0) }
        guard let target else { throw Fault(404, "Token not found") }
        let port = target.address.split(separator: ":").last ?? ""
        let host = String(target.address.dropLast(port.count + 1))
        return ConsoleTokenView(instanceUUID: ServerID(target.guest), host: host, port: Int(port))
    }

    private func output(_ call: Call, _ request: ConsoleOutputRequest) throws -> String {
        let server = try context.launchedServer(call)
        let log = try context.ask(server.host, .call(.consoleLog, on: server.id)).string ?? ""
        // Clients print this, so what could control their terminal is left out.
        let bytes = log.utf8.filter { $0 >= 0x20 && $0 != 0x7F || $0 == 9 || $0 == 10 }
        let all = bytes.split(separator: 10, omittingEmptySubsequences: false)
        let chosen = all.suffix(request.length < 0 ? all.count : request.length).joined(separator: [10])
        return String(decoding: Array(chosen), as: UTF8.self)
    }

    private func open(_ kind: String, type: String, _ call: Call) throws -> RemoteConsoleView {
        let server = try context.launchedServer(call)
        guard ["vnc": "novnc", "serial": "serial"][kind] == type else {
            throw Fault.invalid("Unavailable console type \(type.prefix(100)). There are novnc and serial.")
        }
        guard [ServerPower.running, ServerPower.paused].contains(server.powerState) else {
            throw Fault.conflict("Instance \(server.id) is not running")
        }
        let token = UUIDText.make()
        try context.write(locking: [.server(server.id)]) { change in
            let condition = "server_id = ? ORDER BY expires_at DESC"
            let older = try ConsoleToken.all(where: condition, [server.id.sql], in: change.rows)
            for token in older.dropFirst(ConsoleToken.maxCount - 1) { try token.delete(in: change.rows) }
            try ConsoleToken(
                id: ConsoleToken.hash(token), serverID: server.id, kind: kind,
                expiresAt: change.now + ConsoleToken.lifetime
            )
            .insert(in: change.rows)
        }
        let origin = kind == "serial" ? "ws\(call.origin.dropFirst("http".count))" : call.origin
        var view = RemoteConsoleView()
        view.kind = kind
        view.type = type
        view.url = "\(origin)\(ConsoleTarget.path)?token=\(token)"
        return view
    }
}

/// Asks for a console before 2.6.
private struct LegacyConsoleRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    var type = ""
}

/// Where a token leads.
private struct ConsoleTokenView: Document {
    static let envelope: Envelope = "console"

    var instanceUUID = ServerID.blank
    var host = ""
    var port: Int?
    var internalAccessPath = Null()
}

extension Context {
    /// The server in the path of a request, which must have a guest.
    func launchedServer(_ call: Call) throws -> Server {
        let server = try server(call)
        guard server.host != nil, server.launchedAt != nil else {
            throw Fault.conflict("Instance \(server.id) is not ready")
        }
        return server
    }
}
