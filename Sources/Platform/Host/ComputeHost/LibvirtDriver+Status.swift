import Daemon
package import Hypervisor
import Libvirt
import Logging
import Synchronization

extension LibvirtDriver {
    /// How soon the death of libvirt or of an export is noticed.
    private static let watchNanoseconds: UInt64 = 2_000_000_000

    package func resources() throws -> HostResources {
        let node = try translatingErrors { try connection().node() }
        var resources = HostResources()
        (resources.vcpus, resources.memoryMiB) = (node.processors, node.memoryMiB)
        (resources.virtType, resources.hypervisorVersion) = (configuration.virtType.rawValue, node.hypervisorVersion)
        resources.architecture = "x86_64"
        let model = Files.text("/proc/cpuinfo").split(separator: "\n").first { $0.hasPrefix("model name") }
        resources.cpuModel = model.map { String($0.drop { $0 != ":" }.dropFirst(2)) } ?? ""
        resources.cpuFeatures = try? ownProcessor()
        resources.address = "\(configuration.advertise):\(tunnel.port)"
        return resources
    }

    package var isHostStopping: Bool { HostShutdown(directory: configuration.directory).hasBegun }

    package func guests() throws -> [String: GuestStatus] {
        var guests: [String: GuestStatus] = [:]
        for id in state.withLock({ Array($0.records.keys) }) { guests[id] = try status(of: id) }
        return guests
    }

    package func status(of guest: String) throws -> GuestStatus? {
        try translatingErrors {
            // It waits for no other call, so it looks again if one has changed the guest meanwhile.
            while let record = record(guest) {
                let domain = try connection().domain(guest)
                let power = try powerState(record, domain)
                // A guest can eject a device by itself, or release one long after it was asked to.
                let xml = power == .running && !configuration.isSimulated ? try domain?.xml() : nil
                func isPresent(_ device: String) -> Bool { xml?.contains(DeviceDefaults.alias(device)) ?? true }
                guard record == self.record(guest) else { continue }
                return GuestStatus(
                    state: power, disks: record.disks.filter { disk in xml.map(disk.isIn(domain:)) ?? true },
                    interfaces: record.interfaces,
                    ejectedPorts: record.interfaces.map(\.portID).filter { !isPresent($0) },
                    isMigrating: record.phase == .outgoing && (power == .running || power == .paused))
            }
            return nil
        }
    }

    package func consoleLog(of guest: String) throws -> String {
        guard record(guest) != nil else { return "" }
        var bytes: [UInt8] = []
        for name in ["console.log", "console.log.0"] where bytes.count < Self.consoleLogBytes {
            let count = Self.consoleLogBytes - bytes.count
            bytes = ((try? Files.read("\(directory(guest).path)/\(name)", from: -count, count: count)) ?? []) + bytes
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    package func statistics(of guest: String) throws -> GuestStatistics {
        try translatingErrors {
            guard let record = record(guest) else { throw HypervisorError.noSuchGuest }
            let domain = try active(record, connection().domain(guest))
            let memory = try? domain.memory()
            state.withLock { $0.noticeReboot(of: record, reportedAt: memory?.reportedAt ?? 0) }
            return try GuestStatistics.read(record, domain, memory, isSimulated: configuration.isSimulated)
        }
    }

    func powerState(_ record: GuestRecord, _ domain: Domain?) throws -> PowerState {
        let state = try domain?.state()
        if state == .shutDown, wasEndedByHost(record) { return .crashed }
        guard let domain, state?.isActive == true else {
            return record.powerState(domain: state, hasSavedMemory: try domain?.hasManagedSave() ?? false)
        }
        // The guest believes in writes that died with the export, so it must not go on with a new one.
        if try deadExports(of: record).contains(where: { try has($0.volumeID, record, domain) }) { return .crashed }
        return record.powerState(domain: state, hasSavedMemory: false)
    }

    /// For a guest that has shut down: whether neither it nor its user wanted that.
    private func wasEndedByHost(_ record: GuestRecord) -> Bool {
        record.phase == .running && (isHostStopping || state.withLock { $0.endedByHost.contains(record.id) })
    }

    func deadExports(of record: GuestRecord) -> [GuestDisk] {
        guard record.phase == .running, !configuration.isSimulated else { return [] }
        return record.disks.filter { !directory(record.id).export($0).isRunning }
    }

    // MARK: The monitor

    /// Keeps libvirt running, tidies up after guests that have changed, and sends the events.
    func watch() {
        var broken: Set<String> = []
        var wasFailing = false
        var shares = GuestShares()
        var sharesDueAt = ContinuousClock.now
        while true {
            let seen = wakeup.changes
            guard !state.withLock({ $0.isClosed }) else { return }
            let records = state.withLock { Array($0.records.values) }
            let nowBroken = Set(records.filter { !deadExports(of: $0).isEmpty }.map(\.id))
            state.withLock { [broken] in $0.changed.formUnion(nowBroken.subtracting(broken)) }
            broken = nowBroken
            do {
                try handleChanges { sharesDueAt = .now }
                wasFailing = false
            } catch {
                if !wasFailing, !state.withLock({ $0.isClosed }) {
                    logger.error("Failed to check the guests; retrying", metadata: ["error": "\(error)"])
                }
                wasFailing = true
            }
            var stalls = state.withLock { $0.stalls }
            stalls.sample(records, runDirectory: daemon.runDirectory) { try connection().domain($0) }
            state.withLock { [stalls] in $0.stalls = stalls }
            if ContinuousClock.now >= sharesDueAt {
                apply(&shares)
                sharesDueAt = .now + GuestShares.checkInterval
            }
            wakeup.wait(after: seen, nanoseconds: Self.watchNanoseconds)
        }
    }

    private func handleChanges(ifAny: () -> Void) throws {
        _ = try connection()
        let (changed, hasReconnected, receiver) = state.withLock { state in
            defer { (state.changed, state.hasReconnected) = ([], false) }
            return (state.changed, state.hasReconnected, state.receiver)
        }
        if hasReconnected { receiver?(.reconnected) }
        var failure: (any Error)?
        for guest in changed where record(guest) != nil {
            var isSettled = false
            // A call to a stalled guest would hold up the others. One that has lost a disk has to be restarted.
            let mustWait = isStalled(guest) && record(guest).map(deadExports)?.isEmpty == true
            if !mustWait, acquire(guest) {
                do { isSettled = try settle(guest) } catch { failure = error }
                release(guest)
                receiver?(.changed(guest: guest))
            }
            if !isSettled { state.withLock { _ = $0.changed.insert(guest) } }
        }
        if !changed.isEmpty { ifAny() }
        if let failure { throw failure }
    }

    /// Finishes what an interrupted call or the guest itself has begun. Returns false if it has to be repeated.
    private func settle(_ guest: String) throws -> Bool {
        guard var record = record(guest) else { return true }
        let domain = try connection().domain(guest)
        if record.isQuiesced { try unquiesce(&record, domain) }
        try examine(&record, domain)
        if record.phase == .outgoing, let domain, try domain.state().isActive {
            guard try !domain.hasJob() else { return false }
            try keepAfterFailedMigration(&record, domain)
        }
        if let domain, try domain.waitsForSpace() { return try resumeIfDue(guest, domain) }
        // Without its domain, it still counts as crashed after the node restarts.
        if let domain, try domain.state() == .shutDown, wasEndedByHost(record), !isHostStopping {
            try domain.undefine()
            return true
        }
        if try powerState(record, domain) == .shutOff, try domain?.state().isActive != true {
            try update(&record) { $0.phase = .off }
            try disconnect(&record)
        }
        return true
    }

    /// While the store is full the guest pauses again at once, so each attempt is followed by a rest. Returns false.
    private func resumeIfDue(_ guest: String, _ domain: Domain) throws -> Bool {
        let now = ContinuousClock.now
        let last = state.withLock { state in
            state.resumedAt = state.resumedAt.filter { now - $0.value < .seconds(60) }
            return state.resumedAt[guest]
        }
        guard last.map({ now - $0 >= .seconds(2) }) ?? true else { return false }
        if last == nil { logger.warning("A guest waits for space in the store", metadata: ["server": "\(guest)"]) }
        state.withLock { $0.resumedAt[guest] = now }
        try domain.perform(.resume)
        return false
    }
}
