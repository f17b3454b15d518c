import Daemon
package import Hypervisor
import JSON
import Libvirt
package import Logging
import PlatformKit
import Synchronization

/// Runs guests on libvirt and QEMU, with their disks on volume exports. See `Documentation/operations/hypervisors.md`.
package final class LibvirtDriver: HypervisorDriver {
    let configuration: HostConfiguration
    let daemon: LibvirtDaemon
    let logger: Logger
    let tunnel: TunnelServer
    /// Rings when a guest has changed or the driver closes.
    let wakeup = Wakeup()
    let state = Mutex(State())
    private let link = Mutex<Connection?>(nil)
    /// Rings when a guest is no longer busy.
    private let released = Wakeup()

    struct State {
        let startedAt = ContinuousClock.now
        var records: [String: GuestRecord] = [:]
        /// The guests that a call is changing.
        var busy: Set<String> = []
        /// The guests that the monitor has to look at.
        var changed: Set<String> = []
        /// The guests whose last shutdown was a signal to their QEMU.
        var endedByHost: Set<String> = []
        /// The guests that have rebooted since the monitor last looked at them.
        var reset: Set<String> = []
        var conditions = ConditionLog()
        var stalls = GuestStalls()
        /// When each guest that waits for space was last resumed.
        var resumedAt: [String: ContinuousClock.Instant] = [:]
        /// Why each of these guests lacks a part of its `HostShare`.
        var shortfalls: [String: String] = [:]
        var receiver: (@Sendable (HypervisorEvent) -> Void)?
        var commandHandler: (@Sendable (JSONValue) -> JSONValue)?
        var hasReconnected = false
        /// Since when the health check has waited for libvirt.
        var askedAt: ContinuousClock.Instant?
        /// Since when the health check has failed.
        var failingSince: ContinuousClock.Instant?
        var hang = HangWatch()
        /// By the process of each export.
        var exportWatches: [Int32: HangWatch] = [:]
        var guestsWithSilentExports: Set<String> = []
        var monitor: ServiceThread?
        var isClosed = false

        mutating func note(_ event: Connection.Event?, of guest: String) {
            changed.insert(guest)
            if event == .shutdownByHost { endedByHost.insert(guest) }
            if event == .shutdownByGuest { endedByHost.remove(guest) }
            if event == .reset, records[guest] != nil { reset.insert(guest) }
        }

        mutating func remove(_ guest: String) {
            records[guest] = nil
            endedByHost.remove(guest)
            reset.remove(guest)
            conditions.forget(guest)
        }
    }

    static let consoleLogBytes = 1 << 20
    /// A call is repeated so many times if libvirt dies during it.
    private static let maxRetries = 2

    /// Finds the guests of earlier runs, and starts a private libvirt if the system has none.
    package init(_ configuration: HostConfiguration, logger: Logger) throws {
        self.configuration = configuration
        self.logger = logger
        daemon = try LibvirtDaemon(directory: configuration.directory, virtType: configuration.virtType)
        tunnel = try TunnelServer(credentials: configuration.credentials)
        do {
            for id in try DirectoryListing.names(in: daemon.guests) where UUIDText.isOne(id) {
                let record = try directory(id).load()
                state.withLock { $0.records[id] = record }
            }
            _ = try connection()
            try tunnel.listen(on: configuration.listen) { [weak self] in
                guard let self else { throw HypervisorError.unavailable("The host is shutting down.") }
                return try serve($0)
            }
            let monitor = try ServiceThread(named: "hypervisor") { [self] in watch() }
            state.withLock { $0.monitor = monitor }
        } catch {
            tunnel.close()
            throw error
        }
    }

    /// Throws, with the command that helps, if this machine cannot run guests.
    package static func checkRequirements() throws { try LibvirtDaemon.checkRequirements(isSimulated: false) }

    /// Ends the guests, exports and private daemons of a node that is not running. Returns the number of guests.
    package static func clean(directory: String) throws -> Int {
        guard Files.exists("\(directory)/libvirt") else { return 0 }
        let daemon = try LibvirtDaemon(directory: directory, virtType: .qemu)
        let guests = try DirectoryListing.names(in: daemon.guests).filter(UUIDText.isOne)
        let connection = guests.isEmpty ? nil : try daemon.connect { _, _ in }
        for id in guests {
            if let domain = try connection?.domain(id) {
                try domain.cutPower()
                try domain.undefine()
            }
        }
        try GuestDirectory.stopAllExports(in: guests.map { GuestDirectory(path: "\(daemon.guests)/\($0)") })
        try daemon.stop()
        return guests.count
    }

    package func observe(_ receiver: @escaping @Sendable (HypervisorEvent) -> Void) {
        state.withLock { $0.receiver = receiver }
    }

    package func close() {
        let monitor = state.withLock { state in
            state.isClosed = true
            state.commandHandler = nil
            return state.monitor.take()
        }
        guard let monitor else { return }
        wakeup.change()
        tunnel.close()
        monitor.join()
        link.withLock { $0 = nil }
    }

    // MARK: Power

    package func start(_ guest: GuestSpecification) throws {
        var xml = try DomainXML(guest, virtType: configuration.virtType)
        xml.commonProcessor = commonProcessor(for: guest)
        try change(guest.id, creating: true) { record, domain in
            let power = try powerState(record, domain)
            guard power != .running, power != .paused else {
                return try update(&record) { if $0.phase == .off { $0.phase = .running } }
            }
            if power == .crashed { note(.crashed, of: guest.id) }
            let saved = power == .suspended ? domain : nil
            try prepare(guest, xml: xml, &record, replacing: domain, phase: power == .crashed ? .running : .off)
            do {
                if power == .incoming { try directory(guest.id).removeFiles() }
                if saved == nil, !configuration.isSimulated { try directory(guest.id).prepareFiles(for: guest) }
                try startExports(guest.disks, of: record)
                try prepareProcess(guest.options, of: record)
                let interfaces = try guest.interfaces.map { try plug($0, into: record) }
                let text = xml.text(interfaces: interfaces, pageKiB: availablePageKiB(for: guest))
                try (saved ?? connection().define(xml: text)).perform(.create)
            } catch {
                // If libvirt has died, the guest may be running all the same.
                if (error as? LibvirtError)?.kind != .disconnected { try? disconnect(&record) }
                throw error
            }
            try update(&record) { ($0.phase, $0.startedAt) = (.running, Int(WallClock.system.seconds)) }
            note(nil, of: guest.id)
            if let saved { announceDiskSizes(record, saved) }
        }
    }

    package func stop(_ guest: String, grace: Duration) throws {
        let deadline = ContinuousClock.now + (configuration.isSimulated ? .zero : grace)
        try changeIfPresent(guest) { record, domain in
            try update(&record) { $0.phase = .off }
            if let domain {
                // A guest that is still booting misses the button.
                while ContinuousClock.now < deadline, try domain.state() == .running {
                    try? domain.pressPowerButton()
                    _ = try wait(min(.seconds(5), deadline - .now)) { try !domain.state().isActive }
                }
                try domain.cutPower()
                if try domain.hasManagedSave() { try domain.removeManagedSave() }
            }
            state.withLock { $0.conditions.forget(guest) }
            try disconnect(&record)
        }
    }

    package func pause(_ guest: String) throws {
        try change(guest) { record, domain in
            let domain = try active(record, domain)
            if try domain.state() != .paused { try domain.perform(.suspend) }
        }
    }

    package func unpause(_ guest: String) throws {
        try change(guest) { record, domain in
            let domain = try active(record, domain)
            if try domain.state() == .paused { try domain.perform(.resume) }
        }
    }

    package func suspend(_ guest: String) throws {
        try change(guest) { record, domain in
            if try powerState(record, domain) != .suspended { try active(record, domain).managedSave() }
            try update(&record) { $0.phase = .off }
            try directory(guest).stopExports(record.disks)
        }
    }

    package func remove(_ guest: String) throws {
        try? abortMigration(of: guest)
        try changeIfPresent(guest) { record, domain in
            if record.phase == .running { try update(&record) { $0.phase = .off } }
            if let domain {
                try domain.cutPower()
                // An incoming domain has no definition yet, and goes with its process.
                try connection().domain(guest)?.undefine()
            }
            try disconnect(&record)
            try Files.remove(directory(guest).path)
            state.withLock { $0.remove(guest) }
        }
    }

    /// Ends what is left of an earlier run of the guest, and records the devices of the next.
    func prepare(
        _ guest: GuestSpecification, xml: DomainXML, _ record: inout GuestRecord, replacing domain: Domain?,
        phase: GuestRecord.Phase
    ) throws {
        if isHostStopping { throw HypervisorError.unavailable("The host is shutting down.") }
        try requirePackages(for: guest.options)
        // Saved memory is restored into a process like the one that it came from.
        let isRestored = try domain?.hasManagedSave() == true
        let defaults = isRestored ? record.defaults : xml.deviceDefaults
        try domain?.cutPower()
        state.withLock { $0.stalls.forget(guest.id) }
        try disconnect(&record)
        try update(&record) { record in
            (record.disks, record.interfaces, record.defaults) = (guest.disks, guest.interfaces, defaults)
            (record.phase, record.isQuiesced, record.staysPaused) = (phase, false, false)
            if !isRestored { record.panickedAt = nil }
        }
    }

    // MARK: Shared by all calls

    func directory(_ guest: String) -> GuestDirectory { GuestDirectory(path: "\(daemon.guests)/\(guest)") }
    func record(_ guest: String) -> GuestRecord? { state.withLock { $0.records[guest] } }

    /// Changes a record and makes it durable.
    func update(_ record: inout GuestRecord, _ body: (inout GuestRecord) -> Void) throws {
        body(&record)
        guard record != self.record(record.id) else { return }
        try directory(record.id).save(record)
        state.withLock { [record] in $0.records[record.id] = record }
    }

    /// The connection to libvirt. Replaces a dead one, and restarts a private daemon.
    func connection() throws -> Connection {
        try link.withLock { link in
            try requireOpen()
            if let link, link.isAlive, !daemon.needsStart { return link }
            let connection = try daemon.connect { [weak self] id, event in
                self?.state.withLock { $0.note(event, of: id) }
                self?.wakeup.change()
            }
            let isFirst = link == nil
            link = connection
            state.withLock { ($0.hasReconnected, $0.changed) = (!isFirst, Set($0.records.keys)) }
            wakeup.change()
            return connection
        }
    }

    /// Runs `body` as the only call that changes the guest. With `isRepeatable`, it runs again if libvirt dies.
    func change<Value>(
        _ guest: String, creating: Bool = false, isRepeatable: Bool = true,
        _ body: (inout GuestRecord, Domain?) throws -> Value
    ) throws -> Value {
        while true {
            let seen = released.changes
            if acquire(guest) { break }
            released.wait(after: seen, nanoseconds: nil)
        }
        defer { release(guest) }
        do {
            return try translatingErrors(retries: isRepeatable ? Self.maxRetries : 0) {
                guard var record = record(guest) ?? (creating ? GuestRecord(id: guest) : nil) else {
                    throw HypervisorError.noSuchGuest
                }
                return try body(&record, try connection().domain(guest))
            }
        } catch HypervisorError.failed(let reason) where isStalled(guest) {
            logger.warning(
                "A call on an unresponsive guest has failed", metadata: ["server": "\(guest)", "reason": "\(reason)"])
            throw HypervisorError.stalled
        }
    }

    func changeIfPresent(_ guest: String, _ body: (inout GuestRecord, Domain?) throws -> Void) throws {
        do { try change(guest, body) } catch HypervisorError.noSuchGuest {}
    }

    func acquire(_ guest: String) -> Bool { state.withLock { $0.busy.insert(guest).inserted } }

    func release(_ guest: String) {
        state.withLock { _ = $0.busy.remove(guest) }
        released.change()
    }

    /// Turns the errors of libvirt and of files into `HypervisorError`. Those of the caller's closures pass.
    func translatingErrors<Value>(retries: Int = maxRetries, _ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let error as LibvirtError {
            guard error.kind != .other else { throw HypervisorError.failed(error.description) }
            guard retries > 0 else { throw HypervisorError.unavailable(error.description) }
            return try translatingErrors(retries: retries - 1, body)
        } catch let error as FileError { throw HypervisorError.failed(error.description) }
    }

    /// The domain of a running or paused guest.
    func active(_ record: GuestRecord, _ domain: Domain?) throws -> Domain {
        let power = try powerState(record, domain)
        guard let domain, power == .running || power == .paused else { throw HypervisorError.wrongState(power) }
        if isStalled(record.id) { throw HypervisorError.stalled }
        return domain
    }

    /// `waitUntil`, but it throws when the driver is closed.
    func wait(_ timeout: Duration, _ condition: () throws -> Bool) throws -> Bool {
        try waitUntil(timeout) {
            try requireOpen()
            return try condition()
        }
    }

    private func requireOpen() throws {
        if state.withLock({ $0.isClosed }) { throw HypervisorError.unavailable("The host is shutting down.") }
    }
}
