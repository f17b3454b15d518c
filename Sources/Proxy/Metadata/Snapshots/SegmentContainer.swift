/// Where Swift clients put the segments of a bucket's large objects by default.
///
/// Such a container shares the bucket's default encryption, and is a part of its snapshots and forks.
package enum SegmentContainer: UInt8, CaseIterable, Sendable {
    case underscore, plus

    private var suffix: String.UTF8View { (self == .underscore ? "_segments" : "+segments").utf8 }

    /// For stored sets.
    var bit: UInt8 { 1 << rawValue }

    package func name(of bucket: [UInt8]) -> [UInt8] { bucket + suffix }

    /// `nil` for a container with any other name.
    package static func split(_ container: [UInt8]) -> (bucket: [UInt8], kind: SegmentContainer)? {
        let kind = allCases.first {
            container.count > $0.suffix.count && container.suffix($0.suffix.count).elementsEqual($0.suffix)
        }
        return kind.map { (Array(container.dropLast($0.suffix.count)), $0) }
    }
}
