import Glibc
import HostNetwork
package import Hypervisor
import Libvirt
import Logging

extension LibvirtDriver {
    /// A guest that is booting or busy takes a while to release a device.
    private static let (detachAttempts, detachInterval) = (24, Duration.seconds(5))
    private static let agentSeconds: Int32 = 30
    /// An export notices by itself that its volume has grown.
    private static let growthTimeout = Duration.seconds(60)
    private static let growthPollMicroseconds: UInt32 = 250_000

    package func attach(_ disk: GuestDisk, to guest: String) throws {
        try DomainXML.check(disk)
        try change(guest) { record, domain in
            guard let domain = try pluggable(record, domain), try !has(disk.volumeID, record, domain) else { return }
            guard !disk.isFirmware else {
                throw HypervisorError.unsupported("A firmware volume cannot be added to a running guest.")
            }
            try disconnect(&record, only: disk.volumeID)
            guard !record.disks.contains(where: { $0.letters == disk.letters }) else {
                throw HypervisorError.invalid("The device name is in use.")
            }
            try update(&record) { $0.disks.append(disk) }
            try add(disk.volumeID, to: domain, &record) { record in
                try startExports([disk], of: record)
                guard !disk.isCDROM else { return try insert(disk, into: domain, record.defaults) }
                try domain.attachDevice(xml: record.defaults.hotPlugged(disk))
            }
        }
    }

    package func attach(_ interface: GuestInterface, to guest: String) throws {
        try DomainXML.check(interface)
        try change(guest) { record, domain in
            guard let domain = try pluggable(record, domain), try !has(interface.portID, record, domain) else { return }
            try disconnect(&record, only: interface.portID)
            try update(&record) { $0.interfaces.append(interface) }
            try add(interface.portID, to: domain, &record) { try domain.attachDevice(xml: plug(interface, into: $0)) }
        }
    }

    package func detach(volume: String, from guest: String) throws { try detach(volume, guest) }
    package func detach(port: String, from guest: String) throws { try detach(port, guest) }

    package func extend(volume: String, of guest: String, toBytes bytes: Int) throws {
        try changeIfPresent(guest) { record, domain in
            guard let domain, [.running, .paused].contains(try powerState(record, domain)) else { return }
            guard let disk = record.disks.first(where: { $0.volumeID == volume }) else {
                throw HypervisorError.refused("The guest does not have the volume.")
            }
            let advice = "The server will see the volume's new size after a hard reboot."
            guard !disk.isReadOnly, !disk.isCDROM else {
                throw HypervisorError.unsupported("A read-only disk cannot grow in a running guest. \(advice)")
            }
            guard !configuration.isSimulated else { return }
            let live = try LiveDisk(disk, of: guest, in: domain)
            let hasGrown = try wait(Self.growthTimeout) {
                if try live.reconnect(toHave: bytes) { return true }
                usleep(Self.growthPollMicroseconds)
                return false
            }
            guard hasGrown else { throw HypervisorError.refused("The volume's export has kept its size. \(advice)") }
            try live.announceSize()
        }
    }

    /// A guest that is restored from saved memory remembers the sizes that its disks had then.
    func announceDiskSizes(_ record: GuestRecord, _ domain: Domain) {
        guard !configuration.isSimulated else { return }
        for disk in record.disks where !disk.isReadOnly && !disk.isCDROM && !disk.isFirmware {
            do { try LiveDisk(disk, of: record.id, in: domain).announceSize() } catch {
                logger.warning(
                    "Failed to tell a resumed guest the size of a disk",
                    metadata: ["server": "\(record.id)", "volume": "\(disk.volumeID)", "error": "\(error)"])
            }
        }
    }

    package func whileQuiesced(_ guest: String, requiringFreeze: Bool, _ body: () throws -> Void) throws {
        guard record(guest) != nil else { return try body() }
        try change(guest, isRepeatable: false) { record, domain in
            guard let domain, try powerState(record, domain) == .running else { return try body() }
            if isStalled(guest) { throw HypervisorError.stalled }
            try update(&record) { $0.isQuiesced = true }
            let outcome = Result {
                let isFrozen = (try? agent(of: domain).setFileSystems(frozen: true)) != nil
                guard isFrozen || !requiringFreeze else {
                    throw HypervisorError.refused(
                        "The image has os_require_quiesce, but no QEMU guest agent has frozen the file systems.")
                }
                // Pausing makes QEMU flush all disks.
                try domain.perform(.suspend)
                // Disks are copied one after the other, and a freeze does not stop writes to raw devices or ZFS.
                if isFrozen, record.disks.count < 2 { try domain.perform(.resume) }
                try body()
            }
            try translatingErrors { try unquiesce(&record, connection().domain(guest)) }
            try outcome.get()
        }
    }

    package func setPassword(_ password: String, of user: String, in guest: String) throws {
        guard !(password + user).utf8.contains(where: { $0 < 32 }) else {
            throw HypervisorError.invalid("A password or user name must not have control characters.")
        }
        try change(guest) { record, domain in try agent(of: active(record, domain)).setPassword(password, of: user) }
    }

    func unquiesce(_ record: inout GuestRecord, _ domain: Domain?) throws {
        if let domain, try domain.state().isActive {
            if try domain.state() == .paused { try domain.perform(.resume) }
            do { try agent(of: domain).setFileSystems(frozen: false) } catch HypervisorError.unsupported {
            } catch let error as LibvirtError where error.kind == .other {
                // Repeating it would let a guest's broken agent hold up the whole host.
                logger.warning(
                    "Failed to thaw a guest's file systems", metadata: ["server": "\(record.id)", "error": "\(error)"])
            }
        }
        try update(&record) { $0.isQuiesced = false }
    }

    /// The domain, if its guest agent is running.
    private func agent(of domain: Domain) throws -> Domain {
        guard try domain.xml().contains("<target type='virtio' name='org.qemu.guest_agent.0' state='connected'") else {
            throw HypervisorError.unsupported("The guest does not run the QEMU guest agent.")
        }
        try domain.setAgentTimeout(seconds: Self.agentSeconds)
        return domain
    }

    // MARK: Hot-plugging

    /// `nil` if the guest is off.
    private func pluggable(_ record: GuestRecord, _ domain: Domain?) throws -> Domain? {
        [.shutOff, .crashed].contains(try powerState(record, domain)) ? nil : try active(record, domain)
    }

    /// Whether the running guest has the volume or port. The test driver cannot hot-plug, so there the record decides.
    func has(_ device: String, _ record: GuestRecord, _ domain: Domain) throws -> Bool {
        if let disk = record.disks.first(where: { $0.volumeID == device }) {
            return try configuration.isSimulated || disk.isIn(domain: domain.xml())
        }
        guard record.interfaces.map(\.portID).contains(device) else { return false }
        return try configuration.isSimulated || domain.xml().contains("<alias name='\(DeviceDefaults.alias(device))'")
    }

    private func insert(_ cd: GuestDisk, into domain: Domain, _ defaults: DeviceDefaults) throws {
        let drives = CDDrives(xml: try domain.xml(), defaults: defaults)
        if let drive = drives.emptyDrive(loadedWith: cd) { return try changeMedium(drive, in: domain) }
        let drive = try drives.newDrive(with: cd)
        // libvirt would add a controller of another model.
        if !drives.hasSCSIController { try domain.attachDevice(xml: defaults.scsiController) }
        try domain.attachDevice(xml: drive)
    }

    private func changeMedium(_ drive: String, in domain: Domain) throws {
        // libvirt 9.0 does not open the tray of a hot-plugged drive. If this fails, so does the change.
        if let id = CDDrives.hotPluggedID(of: drive) {
            _ = try domain.monitorCommand(#"{"execute":"blockdev-open-tray","arguments":{"id":"\#(id)","force":true}}"#)
        }
        try domain.changeMedium(xml: drive)
    }

    /// Forgets the device if `connect` fails to give it to the guest.
    private func add(
        _ device: String, to domain: Domain, _ record: inout GuestRecord, connect: (GuestRecord) throws -> Void
    ) throws {
        guard !configuration.isSimulated else { return }
        do { try connect(record) } catch {
            if try !has(device, record, domain) { try disconnect(&record, only: device) }
            throw error
        }
    }

    private func detach(_ device: String, _ guest: String) throws {
        try changeIfPresent(guest) { record, domain in
            if let domain = try pluggable(record, domain), !configuration.isSimulated {
                func isGone() throws -> Bool { try !domain.state().isActive || !has(device, record, domain) }
                let cdrom = record.disks.first { $0.volumeID == device && $0.isCDROM }
                if let drive = try cdrom?.emptyDrive(inDomain: domain.xml()) { try changeMedium(drive, in: domain) }
                var attempts = 0
                while try !isGone() {
                    guard try domain.state() != .paused else { throw HypervisorError.wrongState(.paused) }
                    guard attempts < Self.detachAttempts else {
                        throw HypervisorError.refused("The guest did not release the device.")
                    }
                    // QEMU may refuse a repeated request while the first is pending.
                    do { try domain.detachDevice(alias: DeviceDefaults.alias(device)) } catch {
                        if attempts == 0, try !isGone() { throw error }
                    }
                    attempts += 1
                    _ = try wait(Self.detachInterval, isGone)
                }
            }
            try disconnect(&record, only: device)
        }
    }

    // MARK: Exports and taps

    func startExports(_ disks: [GuestDisk], of record: GuestRecord) throws {
        guard !configuration.isSimulated else { return }
        try directory(record.id).startExports(
            disks, command: configuration.exportCommand, standby: record.phase == .incoming, user: user(of: record))
    }

    /// Makes the port's tap, and returns the XML of its interface.
    package func setLinks(of guest: String, isUp: Bool) throws {
        for port in record(guest)?.interfaces ?? [] {
            try configuration.network?.setLink(port: port.portID, isUp: isUp)
        }
    }

    func plug(_ interface: GuestInterface, into record: GuestRecord) throws -> String {
        guard !configuration.isSimulated else { return "" }
        guard let network = configuration.network else {
            throw HypervisorError.unsupported("This host has no network agent.")
        }
        let tap = try network.plug(
            port: interface.portID, mac: interface.macAddress, mtu: interface.mtu,
            isMultiqueue: record.defaults.isMultiqueue)
        return record.defaults.interface(interface, tap: tap, hasOffloads: !network.needsOffloadsOff)
    }

    /// Stops the exports and removes the taps of all devices or of one, and forgets them.
    func disconnect(_ record: inout GuestRecord, only device: String? = nil) throws {
        func isChosen(_ id: String) -> Bool { device == nil || device == id }
        try directory(record.id).stopExports(record.disks.filter { isChosen($0.volumeID) })
        for interface in record.interfaces where isChosen(interface.portID) {
            try configuration.network?.unplug(port: interface.portID)
        }
        // A private libvirt that has died has taken its device along.
        if device == nil { try? setKVMAccess(false, for: record) }
        if device == nil, record.defaults.share != nil { CPUGroup().remove(of: record.id) }
        try update(&record) { record in
            record.disks.removeAll { isChosen($0.volumeID) }
            record.interfaces.removeAll { isChosen($0.portID) }
        }
    }
}
