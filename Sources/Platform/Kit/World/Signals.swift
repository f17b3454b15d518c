import Synchronization

/// A hint that something which an operation may be waiting for has happened. It can be lost or repeated.
package struct Signal: Hashable, Sendable {
    /// The raw values are stored with waiting operations.
    package enum Kind: String, Sendable {
        /// An operation has ended.
        case operation
        /// An operation on a volume, a snapshot or a backup has ended.
        case volume
        /// An operation on a server has ended.
        case server
        /// The status of a port has changed.
        case port
        /// A host has finished a command on a guest.
        case command
        /// A lease has been released.
        case lease
        /// Never raised: only the named node can go on, and its sweep finds the operation.
        case node
        /// Never raised: the sweep asks the guest of a database instance.
        case guest
    }

    package let kind: Kind
    package let id: String

    package init(_ kind: Kind, _ id: String) {
        self.kind = kind
        self.id = id
    }

    /// As it is stored.
    var text: String { "\(kind.rawValue) \(id)" }

    init?(text: String) {
        let name = text.prefix { $0 != " " }
        guard let kind = Kind(rawValue: String(name)) else { return nil }
        self.init(kind, String(text.dropFirst(name.count + 1)))
    }
}

/// Delivers signals within a process. They need no broker: every node can run every operation, so the node that raises a
/// signal also continues what was waiting for it.
package final class Signals: Sendable {
    package typealias Receiver = @Sendable (Signal) -> Void

    package struct Subscription: Sendable {
        fileprivate let number: Int
    }

    private struct State {
        var subscribers: [(number: Int, kinds: Set<Signal.Kind>, receive: Receiver)] = []
        var count = 0
    }

    private let state = Mutex(State())

    /// Call it after the change has been committed, and outside any transaction: receivers read on this thread.
    package func raise(_ signal: Signal) {
        for subscriber in state.withLock({ $0.subscribers }) where subscriber.kinds.contains(signal.kind) {
            subscriber.receive(signal)
        }
    }

    package func subscribe(to kinds: Set<Signal.Kind>, _ receive: @escaping Receiver) -> Subscription {
        state.withLock { state in
            state.count += 1
            state.subscribers.append((state.count, kinds, receive))
            return Subscription(number: state.count)
        }
    }

    package func cancel(_ subscription: Subscription) {
        state.withLock { state in state.subscribers.removeAll { $0.number == subscription.number } }
    }
}
