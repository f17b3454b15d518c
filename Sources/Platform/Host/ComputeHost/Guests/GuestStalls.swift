import Hypervisor
import Libvirt

/// The guests whose QEMU does not respond. Those that are migrating are left out.
///
/// It sends QEMU no command: each unanswered one would occupy one of the few calls that libvirt allows a connection.
struct GuestStalls {
    private static let minInterval = Duration.seconds(1)

    private let startedAt = ContinuousClock.now
    private var sampledAt = Duration.zero
    private var watches: [String: StallWatch] = [:]

    func contains(_ guest: String) -> Bool { watches[guest]?.isStalled == true }

    /// For a guest whose process has been ended.
    mutating func forget(_ guest: String) { watches[guest] = nil }

    mutating func sample(_ records: [GuestRecord], runDirectory: String, domain: (String) throws -> Domain?) {
        let now = startedAt.duration(to: .now)
        guard now - sampledAt >= Self.minInterval else { return }
        let earlier = watches
        (watches, sampledAt) = ([:], now)
        for record in records where record.phase == .running {
            guard let process = QEMUProcess(guest: record.id, runDirectory: runDirectory) else { continue }
            let wait = try? domain(record.id).map(Self.monitorWait)
            var watch = earlier[record.id] ?? StallWatch()
            watch.sample(process.activity, monitorWait: wait ?? .zero, at: now)
            watches[record.id] = watch
        }
    }

    /// A QEMU that is starting responds only once it has allocated its memory.
    private static func monitorWait(of domain: Domain) throws -> Duration {
        let wait = try domain.monitorWait()
        return try wait > .zero && domain.state() != .starting ? wait : .zero
    }
}

extension HypervisorError {
    /// A stall is the guest's failure, and not the hypervisor's.
    static var stalled: HypervisorError { .refused(GuestCondition.unresponsive.message) }
}
