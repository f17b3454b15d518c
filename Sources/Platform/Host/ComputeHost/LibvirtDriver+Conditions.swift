import Daemon
import Hypervisor
import Libvirt
import Logging
import Synchronization

/// Finds the guests that do not work although they should be running.
extension LibvirtDriver {
    /// libvirt counts as unavailable when it has hung or failed for so long.
    private static let libvirtTimeout = Duration.seconds(4)

    /// By guest. It does not wait for libvirt.
    var conditions: [String: GuestCondition] {
        state.withLock { state in
            var all = state.conditions.current(at: startedAt.duration(to: .now))
            let outages = [state.askedAt, state.failingSince].compactMap { $0?.duration(to: .now) }
            guard outages.contains(where: { $0 >= Self.libvirtTimeout }) else { return all }
            for record in state.records.values where record.phase == .running && all[record.id] == nil {
                all[record.id] = .hypervisorUnavailable
            }
            return all
        }
    }

    func note(_ condition: GuestCondition?, of guest: String) {
        state.withLock { $0.conditions.note(condition, of: guest, at: startedAt.duration(to: .now)) }
    }

    /// The caller has acquired the guest.
    func examine(_ record: inout GuestRecord, _ domain: Domain?) throws {
        let id = record.id
        try followPanic(&record, domain, wasReset: state.withLock { $0.reset.remove(id) != nil })
        let condition: GuestCondition? =
            switch try powerState(record, domain) {
            case .crashed: .crashed
            case .running where try domain?.waitsForSpace() == true: .outOfSpace
            case .running, .paused: record.panickedAt == nil ? nil : .panicked
            case .suspended, .shutOff, .incoming, .migrated: nil
            }
        note(condition, of: id)
    }

    /// QEMU holds a guest that panics. It is resumed, so that one which is set up to reboot after a panic does so.
    private func followPanic(_ record: inout GuestRecord, _ domain: Domain?, wasReset: Bool) throws {
        guard let domain else { return }
        if try domain.isHeldByPanic() {
            logger.warning("A guest's kernel has panicked", metadata: ["server": "\(record.id)"])
            try update(&record) { $0.panickedAt = Int(WallClock.system.seconds) }
            try domain.perform(.resume)
        } else if wasReset {
            try update(&record) { $0.panickedAt = nil }
        }
    }

    /// A guest that reports its memory is alive. That shows a reboot which has happened while the node was stopped.
    func noticeReboot(of record: GuestRecord, reportedAt: Int) {
        guard let panickedAt = record.panickedAt, reportedAt > panickedAt + DomainXML.memoryReportSeconds else {
            return
        }
        state.withLock { state in
            state.reset.insert(record.id)
            state.changed.insert(record.id)
        }
    }
}
