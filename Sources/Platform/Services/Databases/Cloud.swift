import PlatformKit
import ServiceAPI

/// The other services, as one caller. Calls block.
struct Cloud: Sendable {
    let context: Context
    let caller: Caller
    let requestID: String

    var networks: NetworkClient {
        get throws { NetworkClient(try service("networking"), as: caller, requestID: requestID) }
    }
    var compute: ComputeClient {
        get throws { ComputeClient(try service("compute"), as: caller, requestID: requestID) }
    }
    var volumes: VolumeClient { get throws { VolumeClient(try service("volume"), as: caller, requestID: requestID) } }
    var images: ImageClient { get throws { ImageClient(try service("image"), as: caller, requestID: requestID) } }

    func service(_ name: String) throws -> LocalService {
        guard let service = context.configuration.service(name) else {
            throw Fault(503, "The \(name) service is not running.")
        }
        return service
    }

    /// The same user with the rights of a member of a project.
    func asMember(of project: String) -> Cloud {
        let scope = Caller.Named(id: project, name: project)
        let member = Caller(
            user: caller.user, domain: caller.domain, scope: .project(scope, domain: caller.domain),
            roles: ["member", "reader"])
        return Cloud(context: context, caller: member, requestID: requestID)
    }

    /// The external network that a router connects a network to.
    func externalNetwork(behind network: NetworkID) throws -> NetworkID {
        let interfaces = try networks.list(PortView.self) {
            $0.networkID = network
            $0.deviceOwner = "network:router_interface"
        }
        for port in interfaces {
            if let gateway = try networks.find(RouterView.self, RouterID(port.deviceID))?.externalGatewayInfo {
                return gateway.networkID
            }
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
    let id: FlavorID
    let name: String
    let ram, vcpus, ephemeral: Int

    /// Looks up an id or a URL, and checks that an engine can run in the flavor.
    init(_ reference: String, for engine: Engine, _ cloud: Cloud) throws {
        let key = FlavorID(idOrURL: reference)
        guard let found = try cloud.compute.find(flavor: key) else {
            throw Fault.invalid("Flavor \(key.text.prefix(255)) cannot be found.")
        }
        id = found.id
        name = found.name
        ram = found.ram
        vcpus = found.vcpus
        ephemeral = found.ephemeral
        guard ram >= engine.minRAM else {
            throw Fault.invalid("The datastore needs a flavor with at least \(engine.minRAM) MiB of memory.")
        }
    }
}
