import Hypervisor
import TestWorld

/// A hypervisor as `HypervisorDriver` describes it, without QEMU.
final class ModelHost: HypervisorDriver, @unchecked Sendable {
    let isHostStopping = false
    var load = HostLoad()
    /// As with a processor that lacks a feature of the guest's.
    var refusesMigrations = false
    private(set) var domains: [String: GuestStatus] = [:] {
        didSet { cloud.notePortChange() }
    }

    /// When each guest was last booted, as a number that no other boot has.
    private(set) var boots: [String: Int] = [:]

    /// The guests whose links are down.
    private(set) var isolated: Set<String> = []

    private let name: String
    private unowned let cloud: SimulatedCloud
    private var receiver: @Sendable (HypervisorEvent) -> Void = { _ in }

    init(name: String, cloud: SimulatedCloud) {
        self.name = name
        self.cloud = cloud
    }

    func hasPlugged(_ port: String) -> Bool {
        domains.values.contains { $0.isAlive && $0.interfaces.contains { $0.portID == port } }
    }

    /// The machine loses its power.
    func crashGuests() {
        for (id, guest) in domains where guest.isAlive || guest.state == .incoming { set(id, to: .crashed) }
    }

    /// Undoes the removal of a guest, without telling the agent.
    func putBack(_ guest: GuestStatus, as id: String) { domains[id] = guest }

    // MARK: The host

    func resources() -> HostResources {
        var resources = HostResources()
        resources.vcpus = 16
        resources.memoryMiB = 65536
        resources.virtType = "kvm"
        resources.address = name
        return resources
    }

    func guests() -> [String: GuestStatus] { domains }
    func status(of guest: String) -> GuestStatus? { domains[guest] }
    func observe(_ receiver: @escaping @Sendable (HypervisorEvent) -> Void) { self.receiver = receiver }
    func close() {}

    // MARK: Power

    func start(_ guest: GuestSpecification) throws {
        try mayFail()
        guard domains[guest.id]?.isAlive != true else { return }
        try open(guest.disks)
        checkNobodyAnswers(for: guest.id)
        boots[guest.id] = Int(cloud.time.now)
        define(guest, as: .running)
    }

    func stop(_ guest: String, grace: Duration) throws {
        try mayFail()
        set(guest, to: .shutOff)
    }

    func pause(_ guest: String) throws { try change(guest, from: [.running, .paused], to: .paused) }
    func unpause(_ guest: String) throws { try change(guest, from: [.running, .paused], to: .running) }
    func suspend(_ guest: String) throws { try change(guest, from: [.running, .paused, .suspended], to: .suspended) }

    func remove(_ guest: String) throws {
        try mayFail()
        domains[guest] = nil
    }

    // MARK: Devices

    func attach(_ disk: GuestDisk, to guest: String) throws {
        guard try takesDevices(guest), domains[guest]?.disks.contains(where: { $0.volumeID == disk.volumeID }) == false
        else { return }
        try open([disk])
        domains[guest]?.disks.append(disk)
    }

    func detach(volume: String, from guest: String) throws {
        if try takesDevices(guest) { domains[guest]?.disks.removeAll { $0.volumeID == volume } }
    }

    func attach(_ interface: GuestInterface, to guest: String) throws {
        try detach(port: interface.portID, from: guest)
        if domains[guest]?.isAlive == true { domains[guest]?.interfaces.append(interface) }
    }

    func detach(port: String, from guest: String) throws {
        if try takesDevices(guest) { domains[guest]?.interfaces.removeAll { $0.portID == port } }
    }

    func setLinks(of guest: String, isUp: Bool) {
        if isUp, domains[guest]?.isAlive == true { checkNobodyAnswers(for: guest) }
        if isUp { isolated.remove(guest) } else { isolated.insert(guest) }
    }

    func extend(volume: String, of guest: String, toBytes bytes: Int) throws { try mayFail() }
    func whileQuiesced(_ guest: String, requiringFreeze: Bool, _ body: () throws -> Void) throws { try body() }
    func setPassword(_ password: String, of user: String, in guest: String) throws { throw Self.unsupported }
    func consoleLog(of guest: String) -> String { "" }
    func statistics(of guest: String) throws -> GuestStatistics { throw Self.unsupported }

    // MARK: Live migration

    func prepareIncoming(_ guest: GuestSpecification) throws {
        try mayFail()
        try requireAttachments(guest.disks)
        if domains[guest.id]?.isAlive != true { define(guest, as: .incoming) }
    }

    func migrate(_ guest: String, to address: String) throws {
        try mayFail()
        guard let state = domains[guest]?.state else { throw HypervisorError.noSuchGuest }
        guard state == .running || state == .paused else { throw HypervisorError.wrongState(state) }
        guard let destination = cloud.nodes.first(where: { $0.name == address && $0.isUp && !$0.isCutOff })?.host,
            destination.domains[guest]?.state == .incoming, !destination.refusesMigrations
        else { throw HypervisorError.failed("the destination does not expect the guest") }
        set(guest, to: .migrated)
        destination.boots[guest] = boots[guest]
        destination.set(guest, to: state)
    }

    func abortMigration(of guest: String) {}
    func forceMigration(of guest: String) {}

    func finishIncoming(_ guest: String) throws {
        guard try takesDevices(guest) else { throw HypervisorError.wrongState(domains[guest]?.state ?? .shutOff) }
    }

    // MARK: Parts

    private static let unsupported = HypervisorError.unsupported("The model has no inside.")

    private func mayFail() throws {
        guard cloud.isUnlucky() else { return }
        throw cloud.time.random(below: 2) == 0 ? HypervisorError.failed("injected") : .unavailable("injected")
    }

    func set(_ guest: String, to state: PowerState) {
        domains[guest]?.state = state
        receiver(.changed(guest: guest))
    }

    private func change(_ guest: String, from allowed: [PowerState], to new: PowerState) throws {
        try mayFail()
        guard let state = domains[guest]?.state else { throw HypervisorError.noSuchGuest }
        guard allowed.contains(state) else { throw HypervisorError.wrongState(state) }
        set(guest, to: new)
    }

    private func define(_ guest: GuestSpecification, as state: PowerState) {
        isolated.remove(guest.id)
        domains[guest.id] = GuestStatus(
            state: state, disks: guest.disks, interfaces: guest.interfaces, ejectedPorts: [], isMigrating: false)
        receiver(.changed(guest: guest.id))
    }

    private func takesDevices(_ guest: String) throws -> Bool {
        try mayFail()
        guard let status = domains[guest] else { throw HypervisorError.noSuchGuest }
        guard status.state != .suspended else { throw HypervisorError.wrongState(.suspended) }
        return status.isAlive
    }

    /// A host whose node does not run cannot take links down. There, OVN's new binding cuts the old guest off.
    private func checkNobodyAnswers(for guest: String) {
        for other in cloud.nodes where other.name != name && other.isUp && cloud.nodes.count >= 3 {
            guard other.host.domains[guest]?.state == .running, !other.host.isolated.contains(guest) else { continue }
            cloud.violations.append("server \(guest) answers on \(name) and on \(other.name)")
        }
    }

    private func requireAttachments(_ disks: [GuestDisk]) throws {
        for disk in disks where try !cloud.isAttached(disk) {
            throw HypervisorError.failed("volume \(disk.volumeID) has no attachment \(disk.attachmentID)")
        }
    }

    /// A guest elsewhere whose attachment still exists has not been fenced, and could go on writing.
    private func open(_ disks: [GuestDisk]) throws {
        try requireAttachments(disks)
        let others = cloud.nodes.filter { $0.name != name }.flatMap(\.host.domains.values).filter(\.isAlive)
        for other in others.flatMap(\.disks)
        where try disks.contains(where: { $0.volumeID == other.volumeID }) && cloud.isAttached(other) {
            cloud.violations.append("volume \(other.volumeID) has two writers")
        }
    }
}

extension GuestStatus {
    var isAlive: Bool { state == .running || state == .paused }
}
