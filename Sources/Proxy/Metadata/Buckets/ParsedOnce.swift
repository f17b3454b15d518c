import StorageWire
import Synchronization

/// A bucket configuration that is parsed when a request first needs it. It can be long, and most requests don't.
final class ParsedOnce<Value: Sendable>: Sendable {
    private final class Parsed: Sendable {
        let value: Value?

        init(_ value: Value?) { self.value = value }
    }

    private let head: TableHead
    private let parse: @Sendable (TableHead) -> Value?
    private let parsed = AtomicLazyReference<Parsed>()

    /// `nil` if the bucket does not have the item.
    init?(_ item: [UInt8], of head: TableHead, parse: @escaping @Sendable (TableHead) -> Value?) {
        guard head.storedItem(item) != nil else { return nil }
        self.head = head
        self.parse = parse
    }

    var value: Value? {
        (parsed.load() ?? parsed.storeIfNil(Parsed(parse(head)))).value
    }
}
