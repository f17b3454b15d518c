import Ring
import Synchronization

/// The uploads that this proxy is committing to containers with a quota, in order of arrival.
///
/// Without it, concurrent uploads would each find the same room. It has at most one entry for each open upload.
final class QuotaCommits: Sendable {
    /// An upload's place in the order. It counts as long as it is kept.
    final class Ticket {
        private let commits: QuotaCommits
        private let container: PathHash

        fileprivate init(_ commits: QuotaCommits, _ container: PathHash) {
            self.commits = commits
            self.container = container
        }

        /// The uploads that came earlier and have not ended.
        var ahead: Quota.Usage {
            let id = ObjectIdentifier(self)
            return commits.entries.withLock { entries in
                Quota.total(entries[container, default: []].prefix { $0.id != id }.map { ($0.size, 1) })
            }
        }

        deinit {
            let (id, container) = (ObjectIdentifier(self), container)
            commits.entries.withLock { entries in
                entries[container]?.removeAll { $0.id == id }
                if entries[container]?.isEmpty == true { entries[container] = nil }
            }
        }
    }

    private let entries = Mutex<[PathHash: [(id: ObjectIdentifier, size: Int64)]]>([:])

    func enter(_ container: PathHash, size: Int64) -> Ticket {
        let ticket = Ticket(self, container)
        let id = ObjectIdentifier(ticket)
        entries.withLock { $0[container, default: []].append((id, size)) }
        return ticket
    }
}
