import JSON
import PlatformKit
import ServiceAPI

/// The hosts of a port: an active one and, during a migration, an inactive one.
enum PortBindings {
    static func routes(_ context: Context) -> [Route] {
        let ports = ResourceRoutes(context: context, type: Ports.self, path: "/ports", isAdminOnly: true)
        var list = ports.read("/bindings") { port, _, tx in
            try hosts(of: port).map { try view(of: port, on: $0, tx) }
        }
        var show = ports.read("/bindings/{host}") { port, call, tx in try view(of: port, on: host(call, of: port), tx) }
        list.rule = .auditor("get_port_binding")
        show.rule = list.rule
        let change = Route(.put, "/ports/{id}/bindings/{host}", ports.rule("update_binding"), .errors(412)) {
            (call: Call, request: Submitted<Update<PortBindingView>>) in
            try ports.write(call, "update_binding") { port, tx in
                try update(port, on: host(call, of: port), request.get().fields, tx)
            }
        }
        return [
            list, show, change, ports.action(.post, "/bindings", "create_binding", 201, run: create),
            ports.change(.put, "/bindings/{host}/activate", "activate_binding", run: activate),
            ports.change(.delete, "/bindings/{host}", "delete_binding", run: delete),
        ]
    }

    /// `unbound` also as long as no host has reported: OVN binds the port when that one appears.
    static func vifType(on host: String, _ network: NetworkView, _ tx: Transaction) throws -> PortBindingView.VIFType {
        guard !host.isEmpty, try tx.count("agent", "1 = 1") > 0 else { return .unbound }
        let agent = try tx.first(Agent.self, "host = ?", host)
        return agent?.reaches(network) == true ? .ovs : .failed
    }

    /// The active one first.
    static func hosts(of port: PortView) -> [String] {
        [port.host, port.inactiveHost].compactMap(\.self).filter { !$0.isEmpty }
    }

    private static func create(_ port: PortView, _ request: PortBindingView, _ tx: Transaction) throws
        -> PortBindingView
    {
        let host = request.host
        guard !host.isEmpty, request.profile == [:] else {
            throw Fault.invalidInput("a binding needs a host, and shares the port's profile")
        }
        guard !hosts(of: port).contains(host), port.inactiveHost == nil else {
            throw Fault.named(
                409, "PortBindingAlreadyExists", "Port \(port.id) has a binding on \(host) or an inactive one.")
        }
        let changed =
            port.boundHost.isEmpty
            ? try tx.update(Ports.self, port, PortView { $0.host = host })
            : try tx.set(Ports.self, port) { $0.inactiveHost = host }
        return try view(of: changed, on: host, tx)
    }

    private static func update(_ port: PortView, on host: String, _ request: PortBindingView, _ tx: Transaction) throws
        -> PortBindingView
    {
        try FieldOption.oneOf([host], ignoringCase: true).check(request.$host.ifGiven, named: "binding", in: .neutron)
        var changed = port
        if let profile = request.$profile.ifGiven, profile != port.profile {
            guard host == port.boundHost else {
                throw Fault.invalidInput("an inactive binding shares the port's profile")
            }
            changed = try tx.update(Ports.self, port, PortView { $0.profile = profile })
        }
        return try view(of: changed, on: host, tx)
    }

    private static func activate(_ port: PortView, _ call: Call, _ tx: Transaction) throws -> PortBindingView {
        let host = try host(call, of: port)
        let former = port.boundHost
        guard host != former else {
            throw Fault.named(
                409, "PortBindingAlreadyActive", "Binding for port \(port.id) on host \(host) is already active.")
        }
        let moved = try tx.update(Ports.self, port, PortView { $0.host = host })
        let changed = try tx.set(Ports.self, moved) { $0.inactiveHost = former.isEmpty ? nil : former }
        return try view(of: changed, on: host, tx)
    }

    private static func delete(_ port: PortView, _ call: Call, _ tx: Transaction) throws -> NoContent {
        let isActive = try host(call, of: port) == port.boundHost
        try tx.set(Ports.self, port) { port in
            if isActive {
                port.host = ""
                port.vifType = .unbound
            } else {
                port.inactiveHost = nil
            }
        }
        return .done
    }

    private static func host(_ call: Call, of port: PortView) throws -> String {
        guard hosts(of: port).contains(call["host"]) else {
            throw Fault.named(404, "PortBindingNotFound", "Port \(port.id) has no binding on that host.")
        }
        return call["host"]
    }

    private static func view(of port: PortView, on host: String, _ tx: Transaction) throws -> PortBindingView {
        var view = PortBindingView()
        view.host = host
        view.status = host == port.boundHost ? .active : .inactive
        view.vnicType = port.vnicType
        view.vifType = try vifType(on: host, tx.get(Networks.self, port.networkID), tx)
        view.vifDetails = view.vifType.details
        view.profile = port.profile
        return view
    }
}
