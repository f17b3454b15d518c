import Hypervisor
import JSON
import PlatformKit
import SQL
import ServiceAPI

/// Opens one console of one server for a while. Only the token's hash is stored.
struct ConsoleToken: Record {
    static let table = "console_token"
    static let lifetime = 600 * Timestamp.second
    /// Of one server. A further token displaces the oldest.
    static let maxCount = 100

    let id, serverID, kind: String
    let expiresAt: Int64

    static func hash(_ token: String) -> String { hexDigest("SHA256", of: Array(token.utf8)) }

    static func target(of token: String, at now: Int64, in rows: SQLConnection) throws -> ConsoleTarget? {
        guard let found = try find(hash(token), in: rows), found.expiresAt > now,
            let kind = ConsoleTarget.Kind(rawValue: found.kind), let server = try Server.find(found.serverID, in: rows),
            server.deletedAt == nil, let host = try Host.find(named: server.host, in: rows)
        else { return nil }
        return ConsoleTarget(guest: server.id, kind: kind, address: host.address)
    }
}

/// Looking inside a guest: its console log, remote consoles and diagnostics.
struct ConsoleHandlers: Sendable {
    let context: Context

    private static let rule = Rule.writer("os-remote-consoles")

    var routes: [Route] {
        [
            Route("POST", "/servers/{id}/remote-consoles", Self.rule, in: 6...latest) { call in
                struct Request: Decodable { let `protocol`, type: String }
                let request: Request = try call.request("remote_console")
                let console = try open(request.protocol, type: request.type, call)
                return Reply(200, ["remote_console": console + ["protocol": request.protocol.stored]])
            },
            Route("GET", "/os-console-auth-tokens/{token}", .admin("os-console-auth-tokens")) { call in
                guard
                    let target = try context.read({
                        try ConsoleToken.target(of: call["token"], at: context.world.now, in: $0)
                    })
                else {
                    throw Fault(404, "Token not found")
                }
                let port = target.address.split(separator: ":").last ?? ""
                let view: JSONValue = [
                    "instance_uuid": target.guest.stored,
                    "host": String(target.address.dropLast(port.count + 1)).stored,
                    "port": Int(port).stored, "internal_access_path": .null,
                ]
                return Reply(200, ["console": view])
            },
            Route("GET", "/servers/{id}/diagnostics", .admin("os-server-diagnostics"), diagnostics),
        ]
    }

    var actions: [Action] {
        let legacy = ["os-getVNCConsole": "vnc", "os-getSerialConsole": "serial", "os-getSPICEConsole": "spice"]
        return [Action("os-getConsoleOutput", .writer("os-console-output"), output)]
            + legacy.map { name, kind in
                Action(name, Self.rule, in: 1...5) { call in
                    Reply(200, ["console": try open(kind, type: call.body[name]?["type"]?.string ?? "", call)])
                }
            }
    }

    /// A server that has a guest.
    private func launched(_ call: Call) throws -> Server {
        let server = try context.server(call)
        guard server.host != nil, server.launchedAt != nil else {
            throw Fault.conflict("Instance \(server.id) is not ready")
        }
        return server
    }

    private func output(_ call: Call) throws -> Reply {
        struct Request: Decodable { let length: Int? }
        let lines = try Validation.number(
            (call.request("os-getConsoleOutput") as Request).length ?? -1, "length", min: -1)
        let server = try launched(call)
        let log = try context.ask(server.host, AgentCommand(.consoleLog, server: server.id)).string ?? ""
        // Clients print this, so what could control their terminal is left out.
        let bytes = log.utf8.filter { $0 >= 0x20 && $0 != 0x7F || $0 == 9 || $0 == 10 }
        let all = bytes.split(separator: 10, omittingEmptySubsequences: false)
        let chosen = all.suffix(lines < 0 ? all.count : lines).joined(separator: [10])
        return Reply(200, ["output": String(decoding: Array(chosen), as: UTF8.self).stored])
    }

    private func open(_ kind: String, type: String, _ call: Call) throws -> JSONValue {
        let server = try launched(call)
        guard ["vnc": "novnc", "serial": "serial"][kind] == type else {
            throw Fault.invalid("Unavailable console type \(type.prefix(100)). There are novnc and serial.")
        }
        guard [ServerPower.running, ServerPower.paused].contains(server.powerState) else {
            throw Fault.conflict("Instance \(server.id) is not running")
        }
        let token = UUIDText.make()
        try context.write(locking: [.server(server.id)]) { change in
            let condition = "server_id = ? ORDER BY expires_at DESC"
            let older = try ConsoleToken.all(where: condition, [.text(server.id)], in: change.rows)
            for token in older.dropFirst(ConsoleToken.maxCount - 1) { try token.delete(in: change.rows) }
            try ConsoleToken(
                id: ConsoleToken.hash(token), serverID: server.id, kind: kind,
                expiresAt: change.now + ConsoleToken.lifetime
            )
            .insert(in: change.rows)
        }
        let origin = kind == "serial" ? "ws\(call.origin.dropFirst("http".count))" : call.origin
        return ["type": type.stored, "url": .string("\(origin)\(ConsoleTarget.path)?token=\(token)")]
    }

    private func diagnostics(_ call: Call) throws -> Reply {
        let server = try launched(call)
        let counters = try context.ask(server.host, AgentCommand(.statistics, server: server.id))
        guard call.minor >= 48 else {
            let known = try ValueDecoder.decode(
                GuestDiagnostics.self, from: counters, named: "diagnostics", source: .lenientRequest)
            let time = known.cpuDetails.first?.time ?? 0
            return Reply(200, ["cpu0_time": time.stored, "memory": .integer(known.memoryDetails.maximum << 10)])
        }
        let general: JSONValue = [
            "state": .string(server.vmState == .paused ? "paused" : "running"), "driver": "libvirt",
            "hypervisor_os": "linux", "config_drive": server.hasConfigDrive.stored,
        ]
        return Reply(200, general + counters)
    }
}
