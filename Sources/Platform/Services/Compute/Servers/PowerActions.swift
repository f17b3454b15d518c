import PlatformKit
import SQL
import ServiceAPI

/// The actions that start, stop and put away a server.
struct PowerActions: Sendable {
    let context: Context

    var all: [RouteAction] {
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
            RouteAction("forceStop", .writer("servers:os-stop"), 202, run: forceStop),
            RouteAction("reboot", .writer("servers:reboot"), 202, run: reboot),
            RouteAction("unshelve", .writer("os-shelve:unshelve"), [202, .until(76)], run: unshelveInSameZone),
            RouteAction("unshelve", .writer("os-shelve:unshelve"), [202, .since(77)], run: unshelve),
            RouteAction("changePassword", .writer("os-admin-password"), [202, .errors(501)], run: changePassword),
            RouteAction(
                "forceDelete", .writer("os-deferred-delete:force"), 202, run: ServerHandlers(context: context).delete),
        ]
    }

    private func plain(_ name: String, _ operation: any PlainOperation.Type, from states: [Server.State]) -> RouteAction
    {
        RouteAction(name, .writer("servers:\(name)"), 202) { (call: Call) -> NoContent in
            try context.start(call) { server, header, _ in
                try server.require(states, to: name.replacing("os-", with: ""), call)
                return operation.init(header: header)
            }
            return .done
        }
    }

    /// Not in Nova, which can cut the power only to reboot.
    private func forceStop(_ call: Call) throws -> NoContent {
        try context.start(call) { server, header, _ in
            try server.require([.active, .paused, .error], to: "stop", call, during: [.poweringOff, .rebooting])
            var operation = StopServer(header: header)
            operation.isForced = true
            return operation
        }
        return .done
    }

    private func reboot(_ call: Call, _ request: RebootRequest) throws -> NoContent {
        let isHard = request.type == .hard
        try context.start(call) { server, header, _ in
            let states: [Server.State] = isHard ? [.active, .stopped, .paused, .suspended, .error] : [.active]
            try server.require(states, to: "reboot", call, during: isHard ? [.rebooting] : [])
            return isHard ? HardRebootServer(header: header) : RebootServer(header: header)
        }
        return .done
    }

    private func unshelveInSameZone(_ call: Call) throws -> NoContent { try unshelve(call, UnshelveRequest()) }

    private func unshelve(_ call: Call, _ request: UnshelveRequest) throws -> NoContent {
        guard request.host == nil || call.isAdmin else {
            throw Fault.forbidden("os_compute_api:os-shelve:unshelve_to_host")
        }
        try context.start(call) { server, header, change in
            try server.require([.shelved], to: "unshelve", call)
            let zones = try Zones(in: change.rows)
            try request.availabilityZone.map(zones.require)
            request.$availabilityZone.apply(to: &server.requestedZone)
            let host = try Host.requested(request.host, in: change.rows)?.name
            if let host, let zone = server.requestedZone, zones[host] != zone {
                throw Fault.conflict("Host \(host) is not in the availability zone \(zone).")
            }
            return UnshelveServer(header: header, host: host)
        }
        return .done
    }

    /// Done during the request, so that the password is stored nowhere.
    private func changePassword(_ call: Call, _ request: ServerPasswordRequest) throws -> NoContent {
        let server = try context.server(call)
        try server.require([.active], to: "changePassword", call)
        try context.ask(server.host, .call(.setPassword(request.adminPass), on: server.id))
        try context.write(locking: [.server(server.id)]) {
            try ServerAction.record("changePassword", of: server, call, $0)
        }
        return .done
    }
}

/// Where a shelved server is to boot.
private struct UnshelveRequest: Document {
    /// From 2.91 on, null lets the server leave the zone that it was pinned to.
    @Field var availabilityZone: String?
    @Field(.since(91)) var host: String?

    mutating func validate(_ coding: Coding) {
        if coding.minor < 91, availabilityZone == nil { self = UnshelveRequest() }
    }
}
