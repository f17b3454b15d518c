package import JSON

/// The terms in which space is counted. Each byte belongs to one of them.
package enum UsageTerm: String, CaseIterable, Sendable {
    /// What a plain listing shows.
    case current
    case oldVersions = "old_versions"
    /// What deleting all snapshots would free.
    case snapshots
    /// The parts of unfinished multipart uploads.
    case uploads
    /// The store's own: metadata, manifests, queues, and parts that wait to be deleted.
    case overhead

    package var title: String {
        switch self {
        case .current: "Current"
        case .oldVersions: "Old versions"
        case .snapshots: "Snapshots"
        case .uploads: "Uploads"
        case .overhead: "Overhead"
        }
    }
}

/// The space that a bucket, an account or the whole store takes.
package struct SpaceUsage: Equatable, Sendable {
    package struct Amount: Equatable, Sendable {
        /// As users see it.
        package var bytes: Int64 = 0
        /// An estimate with replicas and parity. It knows nothing of compression, or of copies that share a body.
        package var diskBytes: Int64 = 0
        /// Of objects, versions, snapshots or uploads.
        package var count: Int64 = 0

        /// Each figure stays within 0 and this, so that no sum overflows.
        static let maxFigure = Int64.max / 2

        static func + (left: Amount, right: Amount) -> Amount { combine(left, right, +) }
        static func - (left: Amount, right: Amount) -> Amount { combine(left, right, -) }

        private static func combine(_ left: Amount, _ right: Amount, _ operation: (Int64, Int64) -> Int64) -> Amount {
            func figure(_ path: KeyPath<Amount, Int64>) -> Int64 {
                bounded(operation(bounded(left[keyPath: path]), bounded(right[keyPath: path])))
            }
            return Amount(bytes: figure(\.bytes), diskBytes: figure(\.diskBytes), count: figure(\.count))
        }

        static func bounded(_ figure: Int64) -> Int64 { min(max(figure, 0), maxFigure) }

        var json: JSONValue { JSONValue(fields: ["bytes": bytes, "estimated_disk_bytes": diskBytes, "count": count]) }
    }

    private var amounts = [Amount](repeating: Amount(), count: UsageTerm.allCases.count)
    /// Whether the figures that users see are estimates too.
    package var isApproximate = false

    package init() {}

    package subscript(term: UsageTerm) -> Amount {
        get { amounts[Self.index(of: term)] }
        set { amounts[Self.index(of: term)] = newValue }
    }

    private static func index(of term: UsageTerm) -> Int { UsageTerm.allCases.prefix { $0 != term }.count }

    /// Of all terms; its count is that of the current objects.
    package var total: Amount {
        var total = amounts.reduce(Amount(), +)
        total.count = self[.current].count
        return total
    }

    package mutating func add(_ other: SpaceUsage) {
        amounts = zip(amounts, other.amounts).map { $0 + $1 }
        isApproximate = isApproximate || other.isApproximate
    }

    package var json: JSONValue {
        let terms = UsageTerm.allCases.map { JSONMember($0.rawValue, self[$0].json) }
        return .object(terms + [JSONMember("total", total.json), JSONMember("approximate", .bool(isApproximate))])
    }
}
