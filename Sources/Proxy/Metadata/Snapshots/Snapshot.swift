package import StorageWire

/// One instant of a bucket. It sees the records whose label is at most its `number`.
package struct Snapshot: Equatable, Sendable {
    /// Who has taken it.
    package enum Origin: Equatable, Sendable {
        case user
        /// The id of the schedule that also deletes it.
        case schedule(String)
        /// A restore, so that it can be undone. No limit refuses it.
        case restore
        /// The creation of a fork. Clients do not see it, and it goes with that fork.
        case fork
        /// A snapshot of the bucket whose `SegmentContainer` this is. It goes with that snapshot.
        case segments
    }

    /// A bucket of the same account that has this snapshot as its base.
    package struct Fork: Equatable, Sendable {
        package var container: [UInt8]
        /// When it was noted here, which is before it is created.
        package var time: Timestamp
    }

    package var name: String
    /// The epoch that it has closed.
    package var number: UInt64
    package var time: Timestamp
    package var origin = Origin.user
    /// In seconds since 1970. Nobody can delete it before then.
    package var lockedUntil: Int64?
    /// It was deleted, but stays until its forks are filled.
    package var isReleased = false
    /// The bucket's counts at about its time.
    package var objects: Int64 = 0
    package var bytes: Int64 = 0
    package var forks: [Fork] = []
    /// The numbers of the snapshots that have its segments.
    package var segments: [SegmentContainer: UInt64] = [:]

    /// Its `bytes` if the bucket was being filled from outside the store. `objects` may then be too low.
    package static let unknownBytes: Int64 = -1

    package init(name: String, number: UInt64, time: Timestamp, origin: Origin = .user) {
        self.name = name
        self.number = number
        self.time = time
        self.origin = origin
    }

    /// Whether clients can read, restore and delete it.
    package var isVisible: Bool { !isReleased && origin != .fork }

    /// The number of its part in a container of its bucket's account; `nil` if it does not include that.
    package func number(in container: [UInt8], of bucket: [UInt8]) -> UInt64? {
        container == bucket ? number : segments.first { $0.key.name(of: bucket) == container }?.value
    }

    /// - Parameter now: `TimestampSource.trustedSeconds`.
    package func isLocked(at now: Int64) -> Bool { lockedUntil.map { now < $0 } ?? false }
}
