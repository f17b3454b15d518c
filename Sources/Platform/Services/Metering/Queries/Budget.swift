import PlatformKit

/// The work that one request may still do. Each kind is counted where it is done, if possible before it is done.
final class Budget {
    enum Work: Int, CaseIterable {
        /// Rows read from the database. A long one counts once for each KiB.
        case rows
        /// Terms of a filter or a pattern, for each document or name that they are applied to.
        case comparisons
        case metrics
        /// Chunks fetched from the object store.
        case chunks
        case pointsRead, pointsComputed, pointsReturned

        var limit: Int {
            switch self {
            case .rows: 100_000
            case .comparisons: 2_000_000
            case .metrics: Limits.queryMetrics
            case .chunks: 4000
            case .pointsRead: Limits.queryPoints
            case .pointsComputed: 10_000_000
            case .pointsReturned: 200_000
            }
        }

        var refusal: Fault {
            let period = "Narrow it with start, stop or granularity."
            let reason =
                switch self {
                case .rows: "examines more than \(limit) rows. Narrow it to a type, a project or an id."
                case .comparisons: "needs more than \(limit) comparisons. Use fewer or simpler terms and patterns."
                case .metrics: "reads more than \(limit) metrics. Narrow the search."
                case .chunks: "reads more than \(limit) stored objects. \(period)"
                case .pointsRead: "reads more than \(limit) points. \(period)"
                case .pointsComputed: "computes more than \(limit) points. Use fewer operations or a shorter period."
                case .pointsReturned: "returns more than \(limit) points. \(period)"
                }
            return .invalid("The request \(reason)")
        }
    }

    private var remaining: [Int]
    private let shared: Budget?

    /// - Parameters:
    ///   - requests: how many requests' work it allows.
    ///   - shared: a larger budget that is charged too.
    init(requests: Int = 1, within shared: Budget? = nil) {
        remaining = Work.allCases.map { $0.limit * requests }
        self.shared = shared
    }

    /// Throws 400 if the amount is more than what is left. Work that is refused is not charged.
    func spend(_ amount: Int, on work: Work) throws {
        guard amount <= remaining[work.rawValue] else { throw work.refusal }
        do { try shared?.spend(amount, on: work) } catch {
            throw Fault.invalid("The project's alarms together need more work than one evaluation allows.")
        }
        remaining[work.rawValue] -= amount
    }
}
