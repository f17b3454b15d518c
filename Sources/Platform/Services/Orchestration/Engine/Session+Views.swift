import JSON
import PlatformKit
import ServiceAPI

/// Other services' responses as typed views. Requests still go through the session, which gives them no more rights than
/// the user has, and checks the stack's lease.
extension Session {
    /// `nil` if there is none.
    func find<View: FieldValue>(_ type: View.Type, _ id: String, in collection: APICollection) throws -> View? {
        try show(id, in: collection)?.read(type, minor: Self.versions[collection.service]?.minor)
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

    /// Points a floating IP at a port, or at none.
    func point(floatingIP id: String, at port: PortID?) throws {
        try send("PUT", .floatingIPs, [id], body: Update(FloatingIPView { $0.portID = port }).requestBody())
    }

    /// The names of the availability zones.
    func zones() throws -> [String] {
        try send("GET", .zones).view([ComputeZoneView].self).map(\.zoneName)
    }
}

extension Resource {
    /// The resource as its service shows it, or `nil` if it is gone.
    func view<View: FieldValue>(_ type: View.Type) throws -> View? {
        let shown = try show()
        return try shown == .null ? nil : shown.read(type)
    }

    /// The same for one that must exist.
    func existing<View: FieldValue>(_ type: View.Type, in collection: APICollection) throws -> View {
        guard let view = try view(type) else {
            throw Fault.unhealthy("The \(collection.singular) \(id) does not exist.")
        }
        return view
    }
}

extension JSONValue {
    /// An item without its envelope as a typed view.
    func read<View: FieldValue>(_ type: View.Type, minor: Int? = nil) throws -> View {
        try View(responseBody: self, in: .bare, minor: minor)
    }

    /// A whole response as a typed view.
    func view<View: FieldValue>(_ type: View.Type) throws -> View { try View(responseBody: self) }

    /// A response of the image service, or the member of it with this name.
    func decoded<View: Decodable>(_ type: View.Type, _ name: String? = nil) throws -> View {
        try Reply(200, self).read(type, name)
    }
}
