import Logging
import Daemon
package import Hypervisor
import Libvirt
import NIOCore
import Synchronization

/// A guest arrives paused, and resumes only after the source has given it up. Until then the destination's exports are
/// in standby, so a migration that fails at any step leaves the volumes with the source.
extension LibvirtDriver {
    package func prepareIncoming(_ guest: GuestSpecification) throws {
        let xml = try DomainXML(guest, virtType: configuration.virtType)
        try change(guest.id, creating: true) { record, domain in
            let power = try powerState(record, domain)
            guard ![.running, .paused, .suspended].contains(power) else { throw HypervisorError.wrongState(power) }
            if power == .incoming, try domain?.state().isActive == true, !configuration.isSimulated { return }
            try prepare(guest, xml: xml, &record, replacing: domain, phase: .incoming)
            try connection().domain(guest.id)?.undefine()
            try directory(guest.id).removeFiles()
            try startExports(guest.disks, of: record)
            try prepareProcess(guest.options, of: record)
            for interface in guest.interfaces { _ = try plug(interface, into: record) }
            if configuration.isSimulated { _ = try connection().define(xml: xml.text(interfaces: [])) }
        }
    }

    package func migrate(_ guest: String, to address: String) throws {
        do { try send(guest, to: address) } catch HypervisorError.failed(let reason)
            where reason.contains("migrate guest to the same host")
        {
            guard try daemon.leaveBoardUUID() else { throw HypervisorError.failed(reason) }
            logger.notice("Another host has the same board UUID, so libvirt has been given one of its own")
            try send(guest, to: address)
        }
    }

    private func send(_ guest: String, to address: String) throws {
        let destination = TunnelClient(address: address, credentials: configuration.credentials, loop: tunnel.loop)
        try change(guest, isRepeatable: false) { record, domain in
            guard try powerState(record, domain) != .migrated else { return }
            let domain = try active(record, domain)
            let isPaused = try domain.state() == .paused
            let running = record.panickedAt == nil ? "running" : "panicked"
            let arguments = [isPaused ? "paused" : running, "\(record.startedAt)"]
            try destination.call(TunnelRequest(.expect, guest, arguments + record.defaults.migrationArguments))
            try sendFiles(of: guest, to: destination)
            try update(&record) { ($0.phase, $0.staysPaused) = (.outgoing, isPaused) }
            do { try move(domain, guest, to: destination) } catch {
                // The monitor resumes the guest if libvirt cannot be asked now.
                state.withLock { _ = $0.changed.insert(guest) }
                let remaining = try connection().domain(guest)
                if let remaining, try remaining.state().isActive, try !remaining.hasJob() {
                    try keepAfterFailedMigration(&record, remaining)
                }
                guard try powerState(record, remaining) == .migrated else { throw error }
            }
        }
        // At once, to keep the pause short. If it fails, the caller's `finishIncoming` does the same.
        try? destination.call(TunnelRequest(.finish, guest))
    }

    package func abortMigration(of guest: String) throws { try duringMigration(of: guest, .abortJob) }
    package func forceMigration(of guest: String) throws { try duringMigration(of: guest, .suspend) }

    package func finishIncoming(_ guest: String) throws {
        try change(guest) { record, domain in
            guard record.phase == .incoming else {
                _ = try active(record, domain)
                return
            }
            guard let domain, try domain.state().isActive, try configuration.isSimulated || !domain.hasJob() else {
                throw HypervisorError.wrongState(.incoming)
            }
            if !configuration.isSimulated { try directory(guest).takeOverVolumes(record.disks) }
            if !record.staysPaused, try domain.state() == .paused { try domain.perform(.resume) }
            try update(&record) { $0.phase = .running }
        }
    }

    func keepAfterFailedMigration(_ record: inout GuestRecord, _ domain: Domain) throws {
        if !record.staysPaused, try domain.state() == .paused { try domain.perform(.resume) }
        try update(&record) { $0.phase = .running }
    }

    private func duringMigration(of guest: String, _ action: Domain.Action) throws {
        guard record(guest)?.phase == .outgoing, !configuration.isSimulated else { return }
        try translatingErrors {
            guard let domain = try connection().domain(guest) else { return }
            func isOver() throws -> Bool { try record(guest)?.phase != .outgoing || !domain.state().isActive }
            // libvirt's job begins a moment after the record says so.
            guard try wait(.seconds(30), { try isOver() || domain.hasJob() }), try !isOver() else { return }
            try domain.perform(action)
        }
    }

    private func sendFiles(of guest: String, to destination: TunnelClient) throws {
        let path = directory(guest).path
        for name in try DirectoryListing.names(in: path) where GuestDirectory.isPortable(name) {
            for offset in stride(from: 0, to: GuestDirectory.maxBootFileBytes, by: TunnelRequest.maxBodyBytes) {
                let bytes = try Files.read("\(path)/\(name)", from: offset, count: TunnelRequest.maxBodyBytes)
                try destination.call(TunnelRequest(.file, guest, [name, "\(offset)"], body: ByteBuffer(bytes: bytes)))
                if bytes.count < TunnelRequest.maxBodyBytes { break }
            }
        }
    }

    private func move(_ domain: Domain, _ guest: String, to destination: TunnelClient) throws {
        let request = TunnelRequest(.libvirt, guest)
        guard !configuration.isSimulated else {
            try destination.call(request)
            try domain.perform(.destroy)
            return try domain.undefine()
        }
        // libvirt takes this local socket for the destination's daemon.
        let sockets = try SocketDirectory(directory(guest).privatePath)
        try Files.remove(sockets.path(of: "libvirt"))
        let listener = try destination.forward(sockets.path(of: "libvirt"), request)
        defer { withExtendedLifetime(sockets) { try? listener.close().wait() } }
        // The emulator of older QEMU versions can miss writes to pages that it has already sent, which corrupts memory.
        let isLive = try configuration.virtType == .kvm || connection().node().hypervisorVersion >= 10_000_000
        try domain.migrate(
            to: "qemu+unix:///system?socket=\(LibvirtDaemon.guestsInXML)/\(guest)/private/libvirt", isLive: isLive)
    }

    // MARK: Requests from other nodes

    /// Handles a request that came through the tunnel. Returns what its connection is to be joined to, if anything.
    func serve(_ request: TunnelRequest) throws -> TunnelServer.Target? {
        guard request.verb != .command else { return .response(try respond(toCommand: request.body)) }
        let (guest, arguments) = (request.guest, request.arguments)
        guard let current = record(guest) else { throw HypervisorError.noSuchGuest }
        if [.expect, .file, .libvirt].contains(request.verb), current.phase != .incoming {
            throw HypervisorError.failed("The destination is not prepared for the guest.")
        }
        switch request.verb {
        case .command: break
        case .vnc, .serial:
            guard !configuration.isSimulated else { throw HypervisorError.unsupported("The guest is simulated.") }
            let domain = try active(current, connection().domain(guest))
            if request.verb == .vnc { return .connected(try domain.openGraphics()) }
            let sockets = try SocketDirectory(directory(guest).path)
            return .path(sockets.path(of: "serial"), in: sockets)
        case .channel:
            guard current.phase != .off else { throw HypervisorError.wrongState(.shutOff) }
            let sockets = try SocketDirectory(directory(guest).path)
            return .path(sockets.path(of: "channel"), in: sockets)
        case .expect:
            guard arguments.count >= 2, let startedAt = Int(arguments[1]), startedAt >= 0 else { break }
            try change(guest) { record, _ in
                try expectProcess(Array(arguments.dropFirst(2)), &record)
                try update(&record) { record in
                    (record.staysPaused, record.startedAt) = (arguments[0] == "paused", startedAt)
                    record.panickedAt = arguments[0] == "panicked" ? Int(WallClock.system.seconds) : nil
                }
            }
            return nil
        case .file:
            guard arguments.count == 2, GuestDirectory.isPortable(arguments[0]), let offset = Int(arguments[1]),
                (0..<GuestDirectory.maxBootFileBytes).contains(offset)
            else { break }
            let path = "\(directory(guest).path)/\(arguments[0])"
            try request.body.withUnsafeReadableBytes { try Files.write($0, to: path, at: offset) }
            return nil
        case .libvirt:
            let domain = try connection().domain(guest)
            guard configuration.isSimulated else { return .path(daemon.socket, in: nil) }
            try domain?.perform(.create)
            try domain?.perform(.suspend)
            return nil
        case .finish:
            try finishIncoming(guest)
            return nil
        }
        throw HypervisorError.invalid("The request has invalid arguments.")
    }
}
