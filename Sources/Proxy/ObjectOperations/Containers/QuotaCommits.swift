import Ring
import Synchronization

/// The uploads that this proxy is committing to containers with a quota, in order of arrival.
///
/// Without it, concurrent uploads would each find the same room. It has at most two entries for each open upload.
final class QuotaCommits: Sendable {
    /// An upload's place in the order. It counts as long as it is kept.
    final class Ticket {
        private let commits: QuotaCommits
        private let container: PathHash
        /// An earlier ticket of the same request. This one shares its place, or it could wait for itself.
        private let own: Ticket?

        fileprivate init(_ commits: QuotaCommits, _ container: PathHash, own: Ticket?) {
            self.own = own
            self.commits = commits
            self.container = container
        }

        /// The uploads that came earlier and have not ended.
        var ahead: Quota.Usage {
            let (id, ownID) = (ObjectIdentifier(self), own.map(ObjectIdentifier.init))
            return commits.entries.withLock { entries in
                let earlier = entries[container, default: []].prefix { $0.id != id && $0.id != ownID }
                return Quota.total(earlier.map { ($0.size, $0.count) })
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

    private let entries = Mutex<[PathHash: [(id: ObjectIdentifier, size: Int64, count: Int64)]]>([:])

    func enter(_ container: PathHash, size: Int64, count: Int64 = 1, with own: Ticket? = nil) -> Ticket {
        let ticket = Ticket(self, container, own: own)
        let id = ObjectIdentifier(ticket)
        entries.withLock { $0[container, default: []].append((id, size, count)) }
        return ticket
    }
}
