import Hypervisor
import PlatformKit
import Synchronization

/// The guests of this host that the database has never heard of.
///
/// A deleted server keeps its row, so these have lost theirs. They keep running until the operator says otherwise.
final class StrayGuests: Sendable {
    private let driver: any HypervisorDriver
    private let isDiscarded: @Sendable (_ guest: String) -> Bool
    private let ids = Mutex<Set<String>>([])

    init(driver: any HypervisorDriver, isDiscarded: @escaping @Sendable (String) -> Bool) {
        self.driver = driver
        self.isDiscarded = isDiscarded
    }

    /// For a guest without a server.
    func settle(_ id: String) throws {
        if isDiscarded(id) { try driver.remove(id) }
        guard try driver.status(of: id) != nil else { return forget(id) }
        ids.withLock { _ = $0.insert(id) }
    }

    func forget(_ id: String) { ids.withLock { _ = $0.remove(id) } }

    var healthCheck: HealthCheck {
        HealthCheck("stray-guests") { [self] outcome in
            let ids = ids.withLock { $0.sorted() }
            guard !ids.isEmpty else { return }
            outcome.findings.append(
                .problem(
                    "guests-unknown", "These guests on this host have no server in the database: \(Finding.list(ids)).",
                    fix: "Bring their rows back with `ringfort cloud restore`, or end one with "
                        + "`ringfort host remove-guest ID` on its host. Its disks stay."))
        }
    }
}
