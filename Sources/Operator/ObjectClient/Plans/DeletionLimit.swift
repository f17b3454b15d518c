import LocalNode

/// The most that `sync --delete` may remove.
package enum DeletionLimit: Equatable, Sendable {
    case count(Int)
    /// Of the files or objects in the target.
    case percent(Int)

    /// Without the user's limit, up to this many may go whatever their share is.
    private static let alwaysAllowed = 100

    /// The limit of `sync` and `migrate` if the user gives none.
    static func standard(of total: Int) -> DeletionLimit { .count(max(alwaysAllowed, total / 2)) }

    /// Parses `100` or `10%`.
    package init(parsing text: String) throws {
        if let count = Int(text), count >= 0 {
            self = .count(count)
        } else if text.hasSuffix("%"), let percent = Int(text.dropLast()), (0...100).contains(percent) {
            self = .percent(percent)
        } else {
            throw CommandError("expected a whole number, or a share from 0% to 100%")
        }
    }

    func allows(_ removals: Int, of total: Int) -> Bool {
        switch self {
        case .count(let count): removals <= count
        case .percent(let percent): removals * 100 <= total * percent
        }
    }
}
