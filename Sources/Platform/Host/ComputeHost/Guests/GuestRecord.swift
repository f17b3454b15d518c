import Hypervisor
import JSON
import Libvirt
import PlatformKit

/// What a host remembers about a guest, beyond what libvirt knows. A device is recorded before it is connected.
struct GuestRecord: Equatable, Sendable {
    /// What the host last did with the guest.
    enum Phase: String, StoredValue { case off, running, incoming, outgoing }

    var phase = Phase.off
    var defaults: DeviceDefaults
    var disks: [GuestDisk] = []
    var interfaces: [GuestInterface] = []
    /// In seconds since 1970.
    var startedAt = 0
    /// It was paused or frozen for a snapshot.
    var isQuiesced = false
    /// For an incoming guest: whether its user had paused it.
    var staysPaused = false
    /// When its kernel panicked, in seconds since 1970; `nil` once it has rebooted.
    var panickedAt: Int?

    private static let version = 1

    var id: String { defaults.guest }

    init(id: String) { defaults = DeviceDefaults(guest: id) }

    /// Throws if it is damaged or of another version.
    init(json: JSONValue) throws {
        let object: JSONObject = try json.read()
        guard try object["version"] as Int == Self.version else { throw object.invalid("version") }
        defaults = try object["defaults"]
        phase = try object["phase"]
        disks = try object["disks"]
        interfaces = try object["interfaces"]
        startedAt = try object["started_at"]
        isQuiesced = try object["is_quiesced"]
        staysPaused = try object["stays_paused"]
        panickedAt = try object["panicked_at", default: nil]
    }

    /// Combines this with the state of the domain, which is `nil` if libvirt has none.
    func powerState(domain: Domain.State?, hasSavedMemory: Bool) -> PowerState {
        if phase == .incoming { return .incoming }
        if domain == .running { return .running }
        if domain == .paused { return isQuiesced || phase == .outgoing && !staysPaused ? .running : .paused }
        if hasSavedMemory { return .suspended }
        if phase == .outgoing, domain == nil || domain == .migrated { return .migrated }
        return phase == .off || domain == .shutDown ? .shutOff : .crashed
    }

    /// `nil` if the guest works, or is not meant to run.
    func condition(in power: PowerState, waitsForSpace: Bool) -> GuestCondition? {
        switch power {
        case .crashed: .crashed
        case .running where waitsForSpace: .outOfSpace
        case .running, .paused: panickedAt == nil ? nil : .panicked
        case .suspended, .shutOff, .incoming, .migrated: nil
        }
    }

    var json: JSONValue {
        JSONValue(fields: [
            "version": Self.version, "phase": phase, "defaults": defaults, "disks": disks, "interfaces": interfaces,
            "started_at": startedAt, "is_quiesced": isQuiesced, "stays_paused": staysPaused,
            "panicked_at": panickedAt,
        ])
    }
}
