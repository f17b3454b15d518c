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

    private static let version = 1

    var id: String { defaults.guest }

    init(id: String) { defaults = DeviceDefaults(guest: id) }

    /// `nil` if it is damaged or of another version.
    init?(json: JSONValue) {
        func decode<Value: Decodable>(_ value: JSONValue?) throws -> Value {
            try ValueDecoder.decode(Value.self, from: value ?? .null, named: "guest")
        }
        guard json["version"]?.integer == Self.version, let disks = json["disks"]?.array,
            let interfaces = json["interfaces"]?.array
        else { return nil }
        do {
            defaults = try decode(json["defaults"])
            phase = try decode(json["phase"])
            self.disks = try disks.map { try decode($0) }
            self.interfaces = try interfaces.map { try decode($0) }
            startedAt = try decode(json["started_at"])
            isQuiesced = try decode(json["is_quiesced"])
            staysPaused = try decode(json["stays_paused"])
        } catch { return nil }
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

    var json: JSONValue {
        let disks = disks.map { disk -> JSONValue in
            [
                "volume_id": .string(disk.volumeID), "attachment_id": .string(disk.attachmentID),
                "device": .string(disk.device), "boot_index": disk.bootIndex.stored, "is_cdrom": .bool(disk.isCDROM),
                "is_read_only": .bool(disk.isReadOnly), "bus": disk.bus.stored,
            ]
        }
        let interfaces = interfaces.map { port -> JSONValue in
            ["port_id": .string(port.portID), "mac_address": .string(port.macAddress), "mtu": .integer(port.mtu)]
        }
        return [
            "version": .integer(Self.version), "phase": phase.stored, "defaults": defaults.stored,
            "disks": .array(disks),
            "interfaces": .array(interfaces), "started_at": .integer(startedAt), "is_quiesced": .bool(isQuiesced),
            "stays_paused": .bool(staysPaused),
        ]
    }
}
