import NIOCore
import StorageWire

/// The bytes that a download requests ahead of its client. Bound to its event loop.
///
/// With a far source it grows by what has arrived within a second. So a slow client takes little memory, and a thin
/// link is not asked for more than it delivers before the read times out. With a near one it grows to what its
/// `DeliveryMeter` asks for, but leaves a reserve of the budget to far transfers.
final class DownloadWindow {
    /// A server refuses over 16 outstanding reads of a body, and an unaligned range has one more than its window holds.
    static let maxPieces = 15
    private static let period = TimeAmount.seconds(1)

    private let base: Int
    private let limit: Int
    private let budget: WindowBudget
    private let reserve: Int
    private let loan: WindowBudget.Loan
    private var periodStart = NIODeadline.distantPast
    private var arrived = 0
    private var arrivedInLastPeriod = 0

    /// - Parameters:
    ///   - limit: it does not grow beyond this.
    ///   - reserve: bytes of the budget that it does not take for a near source.
    init(_ base: Int, limit: Int, budget: WindowBudget, reserve: Int = 0) {
        self.budget = budget
        self.reserve = reserve
        self.base = base
        self.limit = limit
        loan = WindowBudget.Loan(from: budget)
    }

    /// Notes bytes that have arrived, and returns the window from now on.
    ///
    /// - Parameter measured: see `DeliveryMeter.wantedWindow`.
    func advance(by bytes: Int, from distance: NodeDistance, measured: Int = 0, now: NIODeadline) -> Int {
        if now >= periodStart + Self.period {
            arrivedInLastPeriod = now < periodStart + Self.period * 2 ? arrived : 0
            arrived = 0
            periodStart = now
        }
        arrived += bytes
        // A disk of this process reads ahead by itself.
        let nearGrowth = distance == .sameProcess ? 0 : min(measured - base, loan.bytes + budget.free - reserve)
        let growth = max(distance.growth(ofWindow: base), nearGrowth)
        let wanted = min(max(arrived, arrivedInLastPeriod), growth, limit - base)
        // What has been requested still needs its memory, so the loan shrinks only by what has arrived.
        loan.resize(to: max(wanted, loan.bytes - bytes))
        return base + loan.bytes
    }
}
