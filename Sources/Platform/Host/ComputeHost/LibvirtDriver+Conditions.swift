import Daemon
import Hypervisor
import Libvirt
import Logging
import Synchronization

/// Finds the guests that do not work although they should be running.
extension LibvirtDriver {
    func note(_ condition: GuestCondition?, of guest: String) {
        state.withLock { $0.conditions.note(condition, of: guest, at: $0.age) }
    }

    func isStalled(_ guest: String) -> Bool { state.withLock { $0.stalls.contains(guest) } }

    /// The caller has acquired the guest.
    func examine(_ record: inout GuestRecord, _ domain: Domain?) throws {
        let id = record.id
        try followPanic(&record, domain, wasReset: state.withLock { $0.reset.remove(id) != nil })
        let waitsForSpace = try domain?.waitsForSpace() == true
        note(record.condition(in: try powerState(record, domain), waitsForSpace: waitsForSpace), of: id)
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
}

extension LibvirtDriver.State {
    /// libvirt counts as unavailable when it has hung or failed for so long.
    private static let libvirtTimeout = Duration.seconds(4)

    fileprivate var age: Duration { startedAt.duration(to: .now) }

    /// By guest. It does not wait for libvirt.
    mutating func currentConditions() -> [String: GuestCondition] {
        var all = conditions.current(at: age)
        let outages = [askedAt, failingSince].compactMap { $0?.duration(to: .now) }
        let isLibvirtDown = outages.contains { $0 >= Self.libvirtTimeout }
        for record in records.values where record.phase == .running && all[record.id] == nil {
            if isLibvirtDown {
                all[record.id] = .hypervisorUnavailable
            } else if stalls.contains(record.id) {
                all[record.id] = .unresponsive
            }
        }
        return all
    }

    /// A guest that reports its memory is alive. That shows a reboot which has happened while the node was stopped.
    mutating func noticeReboot(of record: GuestRecord, reportedAt: Int) {
        guard let panickedAt = record.panickedAt, reportedAt > panickedAt + DomainXML.memoryReportSeconds else {
            return
        }
        reset.insert(record.id)
        changed.insert(record.id)
    }
}
