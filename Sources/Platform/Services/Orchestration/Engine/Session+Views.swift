import JSON
import PlatformKit
import ServiceAPI

/// Other services' responses as typed views. Requests still go through the session, which gives them no more rights than
/// the user has, and checks the stack's lease.
extension Session {
    /// `nil` if there is none.
    func find<View: Decodable>(_ type: View.Type, _ id: String, in collection: APICollection) throws -> View? {
        try show(id, in: collection)?.read(type)
    }

    func port(_ id: String) throws -> PortView? { try find(PortView.self, id, in: .ports) }
    func floatingIP(_ id: String) throws -> FloatingIPView? { try find(FloatingIPView.self, id, in: .floatingIPs) }

    /// The ports whose field has exactly this value.
    func ports(where field: String, is value: String) throws -> [PortView] {
        try list(.ports, where: [(field, value)]).map { try $0.read(PortView.self) }
    }

    func floatingIPs(where fields: [(name: String, value: String)]) throws -> [FloatingIPView] {
        try list(.floatingIPs, where: fields).map { try $0.read(FloatingIPView.self) }
    }

    /// The names of the availability zones.
    func zones() throws -> [String] {
        try send("GET", .zones).read([ComputeZoneView].self, "availabilityZoneInfo").map(\.zoneName)
    }
}

extension Resource {
    /// The resource as its service shows it, or `nil` if it is gone.
    func view<View: Decodable>(_ type: View.Type) throws -> View? {
        let shown = try show()
        return try shown == .null ? nil : shown.read(type)
    }

    /// The same for one that must exist.
    func existing<View: Decodable>(_ type: View.Type, in collection: APICollection) throws -> View {
        guard let view = try view(type) else {
            throw Fault.unhealthy("The \(collection.singular) \(id) does not exist.")
        }
        return view
    }
}

extension JSONValue {
    /// A response, or the member of it with this name, as a typed view.
    func read<View: Decodable>(_ type: View.Type, _ name: String? = nil) throws -> View {
        try Reply(200, self).read(type, name)
    }
}
