/// How far a write may go into the space that a full device reserves for deletes and compaction.
///
/// Only virtual disks use it, so that a guest can still boot and give space back.
package enum ReserveAccess: UInt8, Comparable, Sendable {
    case none = 0
    /// Half of what `essential` may take.
    case limited = 1
    /// All but what compaction needs.
    case essential = 2

    package static func < (left: ReserveAccess, right: ReserveAccess) -> Bool { left.rawValue < right.rawValue }
}
