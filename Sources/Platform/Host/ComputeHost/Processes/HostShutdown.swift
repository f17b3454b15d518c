import Daemon
import Hypervisor
import Libvirt
import PlatformKit

/// Shuts a host's guests down so that they start again later. It runs in a process of its own, beside the node.
///
/// A file tells the node to leave the guests alone. It names the kernel's boot, so a reboot cancels it. A stopped
/// guest keeps its record and loses its domain, which is how the node knows one that was not powered off on purpose.
package struct HostShutdown: Sendable {
    private let directory: String

    /// A guest that is still booting misses the power button.
    private static let buttonInterval = Duration.seconds(5)

    /// `directory` is that of the host's `HostConfiguration`.
    package init(directory: String) { self.directory = directory }

    private var marker: String { "\(directory)/stopping" }
    private static var boot: String { Files.text("/proc/sys/kernel/random/boot_id") }

    var hasBegun: Bool { Files.exists(marker) && Files.text(marker) == Self.boot }

    /// Lets the node start guests again.
    package func cancel() throws { try Files.remove(marker) }

    /// Returns how many guests were running, and those whose power was cut after the timeout.
    package func stopGuests(timeout: Duration) throws -> (count: Int, forced: [String]) {
        guard Files.exists("\(directory)/libvirt") else { return (0, []) }
        try AtomicFile.write(Self.boot.utf8, to: marker)
        let daemon = try LibvirtDaemon(directory: directory, virtType: .qemu)
        guard try DirectoryListing.names(in: daemon.guests).contains(where: UUIDText.isOne) else { return (0, []) }
        let connection = try daemon.connect { _, _ in }
        let deadline = ContinuousClock.now + timeout
        var seen: Set<String> = []
        // Each round looks again, because the node may have been starting a guest.
        var running = try activeGuests(daemon, connection)
        while !running.isEmpty, ContinuousClock.now < deadline {
            seen.formUnion(running.map(\.record.id))
            for guest in running { Self.askToShutDown(guest.domain, guest.record) }
            _ = waitUntil(min(Self.buttonInterval, deadline - .now)) {
                !running.contains { (try? $0.domain.state().isActive) == true }
            }
            running = try activeGuests(daemon, connection)
        }
        seen.formUnion(running.map(\.record.id))
        for guest in running { try guest.domain.cutPower() }
        for id in seen { try forget(id, daemon, connection) }
        return (seen.count, running.map(\.record.id))
    }

    /// The servers whose memory is saved on this host.
    package func suspendedGuests() throws -> [String] {
        guard Files.exists("\(directory)/libvirt") else { return [] }
        let daemon = try LibvirtDaemon(directory: directory, virtType: .qemu)
        let guests = try DirectoryListing.names(in: daemon.guests).filter(UUIDText.isOne)
        guard !guests.isEmpty else { return [] }
        let connection = try daemon.connect { _, _ in }
        return try guests.filter { try connection.domain($0)?.hasManagedSave() == true }
    }

    private func activeGuests(
        _ daemon: LibvirtDaemon, _ connection: Connection
    ) throws -> [(record: GuestRecord, domain: Domain)] {
        // What is wrong with one guest must not cost the others their shutdown.
        try DirectoryListing.names(in: daemon.guests).filter(UUIDText.isOne).compactMap { id in
            guard let domain = try connection.domain(id), (try? domain.state().isActive) == true else { return nil }
            let record = try? GuestDirectory(path: "\(daemon.guests)/\(id)").load()
            return (record ?? GuestRecord(id: id), domain)
        }
    }

    private static func askToShutDown(_ domain: Domain, _ record: GuestRecord) {
        // A guest that is leaving would shut down on its new host.
        guard record.phase != .outgoing else { return }
        if record.phase == .running, (try? domain.state()) == .paused { try? domain.perform(.resume) }
        try? domain.pressPowerButton()
    }

    private func forget(_ id: String, _ daemon: LibvirtDaemon, _ connection: Connection) throws {
        let files = GuestDirectory(path: "\(daemon.guests)/\(id)")
        guard let record = try? files.load(), record.phase == .running else { return }
        // Saved memory belongs to a guest that its user has suspended meanwhile.
        if let domain = try connection.domain(id), try !domain.hasManagedSave() { try domain.undefine() }
        try files.stopExports(record.disks)
    }
}
