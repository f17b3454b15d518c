import JSON
import PlatformKit

/// The hosts of a port: an active one and, during a migration, an inactive one.
enum PortBindings {
    static func routes(_ context: Context) -> [Route] {
        let ports = ResourceRoutes(context: context, type: Ports.self, path: "/ports", isAdminOnly: true)
        var list = ports.read("/bindings") { port, _, tx in
            Reply(200, ["bindings": .array(try hosts(of: port).map { try view(of: port, on: $0, tx) })])
        }
        var show = ports.read("/bindings/{host}") { port, call, tx in
            Reply(200, ["binding": try view(of: port, on: host(call, of: port), tx)])
        }
        (list.rule, show.rule) = (.auditor("get_port_binding"), .auditor("get_port_binding"))
        return [
            list, show, ports.change("POST", "/bindings", "create_binding", create),
            ports.change("PUT", "/bindings/{host}", "update_binding", update),
            ports.change("PUT", "/bindings/{host}/activate", "activate_binding", activate),
            ports.change("DELETE", "/bindings/{host}", "delete_binding", delete),
        ]
    }

    /// `unbound` also as long as no host has reported: OVN binds the port when that one appears.
    static func vifType(on host: String, _ network: Entity, _ tx: Transaction) throws -> String {
        guard !host.isEmpty, try tx.count("agent", "1 = 1") > 0 else { return "unbound" }
        let agent = try tx.first(Agents.self, "host = ?", host)
        return agent.map { Agents.reaches($0, network) } == true ? "ovs" : "binding_failed"
    }

    static func details(_ vifType: String) -> JSONValue {
        vifType == "ovs" ? ["port_filter": true, "connectivity": "l2", "bridge_name": "br-int"] : .object([])
    }

    /// The active one first.
    static func hosts(of port: Entity) -> [String] {
        [port.text("binding:host_id"), port.text("inactive_host")].filter { !$0.isEmpty }
    }

    private static func create(_ port: Entity, _ call: Call, _ tx: Transaction) throws -> Reply {
        let shape = ValueType.object([
            ("host", .hostName), ("vnic_type?", .choice(["normal"])), ("profile?", .document),
        ])
        let request = try shape.convert(call.body["binding"] ?? .null, of: "binding")
        let host = request.text("host")
        guard !host.isEmpty, request["profile"]?.members?.isEmpty ?? true else {
            throw Fault.invalidInput("a binding needs a host, and shares the port's profile")
        }
        guard !hosts(of: port).contains(host), port["inactive_host"] == .null else {
            throw Fault.named(
                409, "PortBindingAlreadyExists", "Port \(port.id) has a binding on \(host) or an inactive one.")
        }
        let changed =
            port.text("binding:host_id").isEmpty
            ? try tx.update(Ports.self, port, ["binding:host_id": .string(host)])
            : try tx.set(Ports.self, port, ["inactive_host": .string(host)])
        return Reply(201, ["binding": try view(of: changed, on: host, tx)])
    }

    private static func update(_ port: Entity, _ call: Call, _ tx: Transaction) throws -> Reply {
        let host = try host(call, of: port)
        let shape = ValueType.object([
            ("host?", .choice([host])), ("vnic_type?", .choice(["normal"])), ("profile?", .document),
        ])
        let request = try shape.convert(call.body["binding"] ?? .null, of: "binding")
        var changed = port
        if let profile = request["profile"], profile != port["binding:profile"] {
            guard host == port.text("binding:host_id") else {
                throw Fault.invalidInput("an inactive binding shares the port's profile")
            }
            changed = try tx.update(Ports.self, port, ["binding:profile": profile])
        }
        return Reply(200, ["binding": try view(of: changed, on: host, tx)])
    }

    private static func activate(_ port: Entity, _ call: Call, _ tx: Transaction) throws -> Reply {
        let (host, former) = (try host(call, of: port), port.text("binding:host_id"))
        guard host != former else {
            throw Fault.named(
                409, "PortBindingAlreadyActive", "Binding for port \(port.id) on host \(host) is already active.")
        }
        let moved = try tx.update(Ports.self, port, ["binding:host_id": .string(host)])
        let changed = try tx.set(Ports.self, moved, ["inactive_host": former.isEmpty ? .null : .string(former)])
        return Reply(200, ["binding": try view(of: changed, on: host, tx)])
    }

    private static func delete(_ port: Entity, _ call: Call, _ tx: Transaction) throws -> Reply {
        let isActive = try host(call, of: port) == port.text("binding:host_id")
        try tx.set(
            Ports.self, port,
            isActive ? ["binding:host_id": "", "binding:vif_type": "unbound"] : ["inactive_host": .null])
        return .done
    }

    private static func host(_ call: Call, of port: Entity) throws -> String {
        guard hosts(of: port).contains(call["host"]) else {
            throw Fault.named(404, "PortBindingNotFound", "Port \(port.id) has no binding on that host.")
        }
        return call["host"]
    }

    private static func view(of port: Entity, on host: String, _ tx: Transaction) throws -> JSONValue {
        let type = try vifType(on: host, tx.get(Networks.self, port.text("network_id")), tx)
        return [
            "host": .string(host), "status": host == port.text("binding:host_id") ? "ACTIVE" : "INACTIVE",
            "vnic_type": port["binding:vnic_type"], "vif_type": .string(type), "vif_details": details(type),
            "profile": port["binding:profile"],
        ]
    }
}
