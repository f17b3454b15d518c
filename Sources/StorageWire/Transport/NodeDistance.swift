import NIOCore

/// How far away a node is. The classes are coarse, so that equally near nodes compare equal in spite of noise.
package enum NodeDistance: UInt8, Comparable, Sendable {
    case sameProcess
    case sameMachine
    /// A round trip takes under 2 ms, or has not been measured yet.
    case sameSite
    /// Under 8 ms.
    case city
    /// Under 32 ms.
    case region
    /// Under 128 ms.
    case continent
    case world

    init(roundTrip: TimeAmount, isSameMachine: Bool) {
        switch roundTrip.nanoseconds / 1_000_000 {
        case ..<2: self = isSameMachine ? .sameMachine : .sameSite
        case ..<8: self = .city
        case ..<32: self = .region
        case ..<128: self = .continent
        default: self = .world
        }
    }

    package var isFar: Bool { self > .sameSite }

    package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}
