import StorageWire
import Synchronization

/// A bucket configuration that is parsed when a request first needs it. It can be long, and most requests don't.
final class ParsedOnce<Value: Sendable>: Sendable {
    private let head: TableHead
    private let parse: @Sendable (TableHead) -> Value?
    /// `.none` until it is parsed.
    private let parsed = Mutex<Value??>(.none)

    /// `nil` if the bucket does not have the item.
    init?(_ item: [UInt8], of head: TableHead, parse: @escaping @Sendable (TableHead) -> Value?) {
        guard head.storedItem(item) != nil else { return nil }
        self.head = head
        self.parse = parse
    }

    var value: Value? {
        if let value = parsed.withLock({ $0 }) { return value }
        let value = parse(head)
        parsed.withLock { $0 = .some(value) }
        return value
    }
}
