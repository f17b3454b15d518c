import StorageWire

/// The memory with which the transfers of an event loop widen their windows to far nodes. Bound to its event loop.
///
/// A transfer that gets none of it keeps its usual window.
final class WindowBudget {
    /// What one transfer has taken. It returns to the budget when the loan is deallocated.
    final class Loan {
        private let budget: WindowBudget
        private(set) var bytes = 0

        init(from budget: WindowBudget) { self.budget = budget }

        deinit { budget.free += bytes }

        /// Grows only as far as the budget allows.
        func resize(to wanted: Int) {
            let granted = max(0, min(wanted, bytes + budget.free))
            budget.free -= granted - bytes
            bytes = granted
        }
    }

    private(set) var free: Int

    init(bytes: Int) { free = bytes }
}

extension NodeDistance {
    /// The bytes by which a window may grow at this distance.
    func growth(ofWindow window: Int) -> Int {
        switch self {
        case .sameProcess, .sameMachine, .sameSite: 0
        case .city: 3 * window
        case .region, .continent, .world: 7 * window
        }
    }
}
