import NIOCore
import Ring
import Synchronization

/// The uploads that this proxy is committing to containers with a quota, in order of arrival.
///
/// Without it, concurrent uploads would each find the same room. It has at most two entries for each open upload,
/// and two sums for each container that was written to lately.
final class QuotaCommits: Sendable {
    /// An upload's place in the order. It counts as long as it is kept.
    final class Ticket {
        private let commits: QuotaCommits
        private let container: PathHash
        private let usage: Quota.Usage
        /// An earlier ticket of the same request. This one shares its place, or it could wait for itself.
        private let own: Ticket?

        fileprivate init(_ commits: QuotaCommits, _ container: PathHash, _ usage: Quota.Usage, own: Ticket?) {
            self.own = own
            self.commits = commits
            self.container = container
            self.usage = usage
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
            let (id, container, usage) = (ObjectIdentifier(self), container, usage)
            // Before it leaves the order, so that no other thread misses it in both.
            commits.ended.withLock { $0.newer[container] = Quota.total([$0.newer[container] ?? (0, 0), usage]) }
            commits.entries.withLock { entries in
                entries[container]?.removeAll { $0.id == id }
                if entries[container]?.isEmpty == true { entries[container] = nil }
            }
        }
    }

    /// The sums of the tickets that have ended, in two periods.
    private struct Ended {
        var older: [PathHash: Quota.Usage] = [:]
        var newer: [PathHash: Quota.Usage] = [:]
        var periodEnd = NIODeadline.distantPast
    }

    /// Much longer than a working replica of a listing lags behind the majority.
    private static let period = TimeAmount.seconds(10)

    private let entries = Mutex<[PathHash: [(id: ObjectIdentifier, size: Int64, count: Int64)]]>([:])
    private let ended = Mutex(Ended())
    let leases = QuotaLeases()
    let leftovers = QuotaLeftovers()

    func enter(_ container: PathHash, size: Int64, count: Int64 = 1, with own: Ticket? = nil) -> Ticket {
        let ticket = Ticket(self, container, (size, count), own: own)
        let id = ObjectIdentifier(ticket)
        entries.withLock { $0[container, default: []].append((id, size, count)) }
        return ticket
    }

    /// The uploads that have ended so lately that a replica of the listing may lack them. Includes refused ones.
    func recent(in container: PathHash, now: NIODeadline) -> Quota.Usage {
        ended.withLock { ended in
            if now >= ended.periodEnd { ended = Ended(older: ended.newer, periodEnd: now + Self.period) }
            return Quota.total([ended.older[container], ended.newer[container]].compactMap { $0 })
        }
    }
}
