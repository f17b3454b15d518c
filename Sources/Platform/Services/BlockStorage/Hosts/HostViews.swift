import PlatformKit
import ServiceAPI

/// Whether a service takes new work.
enum ServiceStatus: String, FieldChoice {
    case enabled, disabled
}

/// Selects services.
struct ServiceQuery: Query {
    var binary, host: String?
}

/// A service in `/os-services`.
struct ServiceView: Document {
    static let envelope: Envelope = "service"

    var binary = ""
    var host = ""
    var zone = HostService.zone
    var status = ServiceStatus.enabled
    var state = ""
    var disabledReason: String?
    var updatedAt = Moment.blank
    @Field(.since(7)) var cluster = Null()
}

/// Names the service to enable or disable.
struct ServiceRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field var host: String
    @Field var binary: String
}

/// The same with a reason.
struct DisableServiceRequest: Document {
    static let unknownMembers: UnknownMembers? = .ignored

    @Field(.inline) var service: ServiceRequest
    @Field(.volumeName) var disabledReason: String
}

/// A service that has been enabled or disabled.
struct ServiceChangeView: Document {
    var host = ""
    var binary = ""
    var service = ""
    var disabled = false
    var status = ServiceStatus.enabled
    @Field(.omitsUnset) var disabledReason: String? = nil
}

/// A service in `/os-hosts`.
struct HostView: Document {
    static let envelope: Envelope = "host"

    var hostName = ""
    var service = ""
    var zone = HostService.zone
    @Field("service-status") var health = ""
    @Field("service-state") var status = ServiceStatus.enabled
    @Field("last-update") var updatedAt = Moment.blank
}

/// What a host keeps.
struct HostUsageView: Document {
    static let envelope: Envelope = Envelope(nil, list: "host")

    /// Cinder writes the numbers as strings.
    struct Totals: Document {
        var host = ""
        var project = "(total)"
        var volumeCount = ""
        var totalVolumeGB = ""
        var snapshotCount = ""
        var totalSnapshotGB = ""
    }

    var resource = Totals()
}

/// What describes a backend.
struct BackendFacts: Document {
    var volumeBackendName = Backend.Driver.store
    var vendorName = Backends.vendor
    var storageProtocol = Backends.storageProtocol
    var driverVersion = "1"
}

/// Selects pools by name, capabilities and volume type.
struct PoolQuery: Query {
    @Field(.volumeFlag) var detail = false
    @Field(.since(28)) var name: [String] = []
    @Field(.since(28)) var volumeBackendName: [String] = []
    @Field(.since(28)) var vendorName: [String] = []
    @Field(.since(28)) var storageProtocol: [String] = []
    @Field(.since(28)) var driverVersion: [String] = []
    @Field(.since(35)) var volumeType: [String] = []
    @Field(["volume_type", .until(34)]) var earlyVolumeType: Ignored
    /// No pool has these.
    @Field(.others) var otherCapabilities: [String: [String]] = [:]

    mutating func validate(_ coding: Coding) { if coding.minor < 28 { otherCapabilities = [:] } }

    func selects(_ pool: String, _ facts: BackendFacts) -> Bool {
        let filters = [
            (name, pool), (volumeBackendName, facts.volumeBackendName.rawValue), (vendorName, facts.vendorName),
            (storageProtocol, facts.storageProtocol), (driverVersion, facts.driverVersion),
        ]
        return otherCapabilities.isEmpty && filters.allSatisfy { wanted, fact in wanted.allSatisfy { $0 == fact } }
    }
}

/// A backend as the scheduler sees it.
struct PoolView: Document {
    static let envelope: Envelope = "pool"

    /// Its details.
    struct Capabilities: Document {
        @Field(.inline) var facts = BackendFacts()
        var totalCapacityGB = "unknown"
        var freeCapacityGB = "unknown"
    }

    var name = ""
    @Field(.omitsNil) var capabilities: Capabilities? = nil
}

/// A backend, and the extra specs that it understands.
struct CapabilitiesView: Document {
    /// One extra spec.
    struct Property: Document {
        var type = "string"
        var title = ""
        var description = ""
    }

    var namespace = ""
    @Field(.inline) var facts = BackendFacts()
    var properties: [String: Property] = [:]
    var poolName, description, visibility, displayName: String?
    var replicationTargets: [String] = []
}

/// An availability zone.
struct ZoneView: Document {
    static let envelope: Envelope = Envelope(nil, list: "availabilityZoneInfo")

    /// Every zone is available.
    struct State: Document {
        var available = true
    }

    @Field("zoneName") var name = ""
    @Field("zoneState") var state = State()
}
