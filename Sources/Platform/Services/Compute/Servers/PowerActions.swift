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
        struct Request: Decodable { let availabilityZone, host: String? }
        let request: Request? = call.minor >= 77 ? try call.request("unshelve", ["host": 91...latest]) : nil
        guard request?.host == nil || call.isAdmin else {
            throw Fault.forbidden("os_compute_api:os-shelve:unshelve_to_host")
        }
        // A zone that is `null` lets the server leave the one that it was pinned to.
        let setsZone =
            request?.availabilityZone != nil
            || call.minor >= 91 && call.body["unshelve"]?.has("availability_zone") == true
        try context.start(call) { server, header, change in
            try server.require([.shelved], to: "unshelve", call)
            let zones = try Zones(in: change.rows)
            try request?.availabilityZone.map(zones.require)
            if setsZone { server.requestedZone = request?.availabilityZone }
            let host = try Host.requested(request?.host, in: change.rows)?.name
            if let host, let zone = server.requestedZone, zones[host] != zone {
                throw Fault.conflict("Host \(host) is not in the availability zone \(zone).")
            }
            return UnshelveServer(header: header, host: host)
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
        try context.write(locking: [.server(server.id)]) {
            try ServerAction.record("changePassword", of: server, call, $0)
        }
        return .accepted
    }
}
