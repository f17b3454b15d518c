internal import Synchronization

/// Bodies under way that take as long as their clients want, each with a thread. One project can't have them all, and none keeps others from signing in.
package final class Transfers: Sendable {
    /// Of those with a token, and of those without.
    package static let most = mostWithTokens + mostOfOne
    private static let mostWithTokens = 64
    private static let mostOfOne = 16

    /// Who shares a number of them.
    private enum Party: Hashable {
        case project(String)
        /// With a token that is for no project.
        case user(String)
        /// All who use open routes.
        case strangers
    }

    private let counts = Mutex<[Party: Int]>([:])

    /// Throws when there are too many.
    func begin(for caller: Caller?) throws(Fault) -> Transfer {
        let party: Party = caller.map { $0.project.map { .project($0.id) } ?? .user($0.user.id) } ?? .strangers
        let isTaken = counts.withLock { counts in
            let withTokens = counts.values.reduce(0, +) - counts[.strangers, default: 0]
            guard counts[party, default: 0] < Self.mostOfOne, party == .strangers || withTokens < Self.mostWithTokens
            else { return false }
            counts[party, default: 0] += 1
            return true
        }
        guard isTaken else { throw Fault(503, "Too many uploads and downloads are under way. Try again later.") }
        return Transfer { [self] in
            counts.withLock { counts in
                counts[party, default: 1] -= 1
                if counts[party] == 0 { counts[party] = nil }
            }
        }
    }
}

struct Transfer: Sendable {
    /// To be called once.
    let end: @Sendable () -> Void
}
