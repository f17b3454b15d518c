import PlatformKit
import ServiceAPI

extension Context {
    /// The default zone, and those of the compute service.
    func zones(_ call: Call) throws -> [String] {
        guard let service = configuration.compute(), let caller = call.caller else { return [HostService.zone] }
        let others = try ComputeClient(service, as: caller, requestID: call.id).zones().map(\.zoneName)
        return [HostService.zone] + others.filter { $0 != HostService.zone }
    }

    func requireZone(_ zone: String?, _ call: Call) throws {
        guard let zone = zone.nonEmpty, zone != HostService.zone, try !zones(call).contains(zone) else { return }
        throw Fault.invalid("Availability zone '\(zone.prefix(100))' is invalid.")
    }
}
