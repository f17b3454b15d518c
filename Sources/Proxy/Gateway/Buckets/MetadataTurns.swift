import NIOCore
import Ring
import Synchronization

/// Changes of the metadata of one account or container come one after the other through a proxy: each is looked at together with what is there, and several at
/// once would each find room for itself.
package final class MetadataTurns: Sendable {
    typealias Waiting = @Sendable (Turn) -> Void

    /// Lasts as long as it is kept.
    package final class Turn: Sendable {
        private let turns: MetadataTurns
        private let hash: PathHash

        fileprivate init(_ turns: MetadataTurns, _ hash: PathHash) {
            self.turns = turns
            self.hash = hash
        }

        deinit { turns.end(hash) }
    }

    enum Place {
        case first(Turn)
        case behindOthers
        /// Too many wait already.
        case none
    }

    static let mostWaiting = 1_000

    /// Who waits, by what is changed; empty lines are those of whoever is alone.
    private let lines = Mutex<[PathHash: CircularBuffer<Waiting>]>([:])

    /// - Parameter later: is given the turn when those before have ended theirs, on the thread of the last one.
    func take(_ hash: PathHash, later: @escaping Waiting) -> Place {
        let isFirst: Bool? = lines.withLock { lines in
            guard let waiting = lines[hash]?.count else {
                lines[hash] = []
                return true
            }
            guard waiting < Self.mostWaiting else { return nil }
            lines[hash]?.append(later)
            return false
        }
        guard let isFirst else { return .none }
        return isFirst ? .first(Turn(self, hash)) : .behindOthers
    }

    private func end(_ hash: PathHash) {
        let next = lines.withLock { lines in
            let next = lines[hash]?.popFirst()
            if next == nil { lines[hash] = nil }
            return next
        }
        next?(Turn(self, hash))
    }
}
