/// How far a write may go into the space that a full device reserves for deletes and compaction.
///
/// It is for what gives space back: the bookkeeping of deletes, and virtual disks, so that a guest can still boot.
package enum ReserveAccess: UInt8, Comparable, Sendable {
    case none = 0
    /// Half of what `essential` may take.
    case limited = 1
    /// All but what compaction needs. A write without a body is always accepted, like a tombstone.
    case essential = 2

    package static func < (left: ReserveAccess, right: ReserveAccess) -> Bool { left.rawValue < right.rawValue }
}
