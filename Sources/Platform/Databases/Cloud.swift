import JSON
import ServiceAPI
import PlatformKit

/// The other services, as one caller. Calls block.
struct Cloud: Sendable {
    enum API: String {
        case compute, volume, networking

        fileprivate var prefix: String { self == .compute ? "v2.1" : self == .volume ? "v3" : "v2.0" }
    }

    let context: Context
    let caller: Caller
    let requestID: String

    var networks: NetworkClient {
        NetworkClient(context.configuration.service("networking"), as: caller, requestID: requestID)
    }
    var volumes: VolumeClient { get throws { VolumeClient(try service("volume"), as: caller, requestID: requestID) } }
    var images: ImageClient { get throws { ImageClient(try service("image"), as: caller, requestID: requestID) } }

    func service(_ name: String) throws -> LocalService {
        guard let service = context.configuration.service(name) else {
            throw Fault(503, "The \(name) service is not running.")
        }
        return service
    }

    @discardableResult
    func send(
        _ api: API, _ method: String, _ path: [String], query: [(name: String, value: String)] = [],
        _ body: JSONValue = .null
    ) throws -> JSONValue {
        try service(api.rawValue).send(
            method, [api.prefix] + path, query: query, version: api == .compute ? Microversion(2, 67) : nil, body: body,
            as: caller, requestID: requestID, isByService: caller.isService
        ).body ?? .null
    }

    /// The only member of the response to a `GET`; `null` for a 404.
    func find(_ api: API, _ path: String...) throws -> JSONValue {
        try ignoring(404) { try send(api, "GET", path).members?.first?.value ?? .null } ?? .null
    }

    /// The external network that a router connects a network to.
    func externalNetwork(behind network: String) throws -> String {
        for port in try networks.list(.port, [("network_id", network), ("device_owner", "network:router_interface")]) {
            let router = try find(.networking, "routers", port.field("device_id"))
            if let id = router["external_gateway_info"]?["network_id"]?.string { return id }
        }
        throw Fault.invalid("A public instance needs a router from its network to an external network.")
    }
}

extension Context {
    /// The other services, as this service in the hidden project of an owner.
    func cloud(for owner: String, _ requestID: String) -> Cloud {
        Cloud(context: self, caller: .service("trove", in: DatabaseProject.of(owner)), requestID: requestID)
    }
}

/// The result of `body`, or none if it throws a fault with one of these statuses.
@discardableResult
func ignoring<Result>(_ statuses: UInt16..., body: () throws -> Result) throws -> Result? {
    do { return .some(try body()) } catch {
        guard let fault = error as? Fault, statuses.contains(fault.status) else { throw error }
        return .none
    }
}

/// What an instance keeps of its flavor, which may be deleted.
struct Flavor: StoredValue {
    let id, name: String
    let ram, vcpus, ephemeral: Int

    /// Looks up an id or a URL, and checks that an engine can run in the flavor.
    init(_ reference: JSONValue, for engine: Engine, _ cloud: Cloud) throws {
        let text = reference.string ?? reference.integer.map { "\($0)" } ?? ""
        let key = String(text.split(separator: "/").last ?? "")
        let found = key.isEmpty || key == "detail" ? JSONValue.null : try cloud.find(.compute, "flavors", key)
        guard found != .null else { throw Fault.invalid("Flavor \(key.prefix(255)) cannot be found.") }
        (id, name) = (found.field("id"), found.field("name"))
        (ram, vcpus) = (found["ram"]?.integer ?? 0, found["vcpus"]?.integer ?? 0)
        ephemeral = found["OS-FLV-EXT-DATA:ephemeral"]?.integer ?? 0
        guard ram >= engine.minRAM else {
            throw Fault.invalid("The datastore needs a flavor with at least \(engine.minRAM) MiB of memory.")
        }
    }
}
