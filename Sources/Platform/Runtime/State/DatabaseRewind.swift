import CloudBackups
import PlatformKit
import SQL
import Synchronization

/// Notices that PostgreSQL has gone back in time under the running services, and keeps the notes of their start.
final class DatabaseRewind: Sendable {
    private let hasFallen: (@Sendable () throws -> Bool)?
    private let notes: [Finding]
    private let isNoticed = Atomic(false)

    /// Without `sequence` it waits for `notice`.
    init(_ sequence: DatabaseSequence?, notes: [Finding]) throws {
        let watch: (@Sendable () throws -> Bool)?
        // If the server refuses the schema, the backups fail and report that.
        do { watch = try sequence?.watch() } catch let failure as SQLFailure where failure.kind == .other {
            watch = nil
        }
        hasFallen = watch
        self.notes = notes
    }

    var hasHappened: Bool { isNoticed.load(ordering: .relaxed) }

    /// The check misses a sequence that was lost before it looked, or that was created after the start.
    func notice() { isNoticed.store(true, ordering: .relaxed) }

    /// A check, because nothing waits for one that hangs. An outage has a finding of its own.
    var healthCheck: HealthCheck {
        HealthCheck("database-sequence", every: .seconds(2), notes: notes) { [self] _ in
            if (try? hasFallen?()) == true { notice() }
        }
    }
}
