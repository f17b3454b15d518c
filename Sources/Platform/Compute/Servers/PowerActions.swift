import JSON
import PlatformKit
import SQL
import ServiceAPI

/// The actions that start, stop and put away a server.
struct PowerActions: Sendable {
    let context: Context

    var all: [Action] {
        [
            plain("os-start", StartServer.self, from: [.stopped]),
            plain("os-stop", StopServer.self, from: [.active, .error]),
            plain("pause", PauseServer.self, from: [.active]), plain("unpause", UnpauseServer.self, from: [.paused]),
            plain("suspend", SuspendServer.self, from: [.active]),
            plain("resume", ResumeServer.self, from: [.suspended]),
            plain("shelve", ShelveServer.self, from: [.active, .stopped, .paused, .suspended]),
            plain("unrescue", UnrescueServer.self, from: [.rescued]),
            // Shelving offloads at once and deleting is final, so no server is ever in a state for these two.
            plain("shelveOffload", ShelveServer.self, from: []), plain("restore", StartServer.self, from: []),
            Action("reboot", .writer("servers:reboot"), reboot),
            Action("unshelve", .writer("os-shelve:unshelve"), unshelve),
            Action("changePassword", .writer("os-admin-password"), changePassword),
            Action("forceDelete", .writer("os-deferred-delete:force")) { call in
                _ = try ServerHandlers(context: context).delete(call)
                return .accepted
            },
        ]
    }

    private func plain(_ name: String, _ operation: any PlainOperation.Type, from states: [Server.State]) -> Action {
        Action(name, .writer("servers:\(name)")) { call in
            try context.start(call) { server, header, _ in
                try server.require(states, to: name.replacing("os-", with: ""), call)
                return operation.init(header: header)
            }
            return .accepted
        }
    }

    private func reboot(_ call: Call) throws -> Reply {
        struct Request: Decodable { let type: String }
        let type = try (call.request("reboot") as Request).type.uppercased()
        guard ["SOFT", "HARD"].contains(type) else { throw Fault.invalid("type", "It must be SOFT or HARD.") }
        try context.start(call) { server, header, _ in
            let states: [Server.State] = type == "HARD" ? [.active, .stopped, .paused, .suspended, .error] : [.active]
            try server.require(states, to: "reboot", call, during: type == "HARD" ? [.rebooting] : [])
            return type == "HARD" ? HardRebootServer(header: header) : RebootServer(header: header)
        }
        return .accepted
    }

    private func unshelve(_ call: Call) throws -> Reply {
        struct Request: Decodable { let availabilityZone: String? }
        let zone = call.minor >= 77 ? try (call.request("unshelve") as Request).availabilityZone : nil
        try context.start(call) { server, header, change in
            try server.require([.shelved], to: "unshelve", call)
            try zone.map(Zones(in: change.rows).require)
            server.requestedZone = zone ?? server.requestedZone
            return UnshelveServer(header: header)
        }
        return .accepted
    }

    /// Done during the request, so that the password is stored nowhere.
    private func changePassword(_ call: Call) throws -> Reply {
        struct Request: Decodable { let adminPass: String }
        let password = try Validation.password((call.request("changePassword") as Request).adminPass)
        let server = try context.server(call)
        try server.require([.active], to: "changePassword", call)
        try context.ask(server.host, AgentCommand(.setPassword, server: server.id, argument: password))
        try context.write { try ServerAction.record("changePassword", of: server, call, $0) }
        return .accepted
    }
}
