/// A version of what nodes say to each other. `Documentation/formats/storage-wire.md` tells how to add one.
///
/// Two nodes use the newest that both speak, so that a cluster goes on while its nodes are upgraded one by one.
package struct WireVersion: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }

    /// That of releases 1.0 and 1.1.
    package static let version12 = WireVersion(rawValue: 12)
    /// Those that this program speaks.
    package static let spoken = version12...version12

    package static func < (left: WireVersion, right: WireVersion) -> Bool { left.rawValue < right.rawValue }

    package var description: String { "\(rawValue)" }
}

extension StorageFailure {
    /// How every call to a server fails that speaks none of `WireVersion.spoken` yet.
    package static let outdatedPeer = StorageFailure(.unreachable, "it runs a release before 1.0")
}
