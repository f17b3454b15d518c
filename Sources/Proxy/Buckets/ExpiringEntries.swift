import NIOCore
import Ring

/// A bounded cache whose entries all live for about the same time, so the oldest makes room for a new one.
struct ExpiringEntries<Value: Sendable>: Sendable {
    private var entries: [PathHash: (value: Value, expires: NIODeadline)] = [:]
    /// One element for each insertion, even if its entry has since been replaced or removed.
    private var order = CircularBuffer<(key: PathHash, expires: NIODeadline)>()
    private let capacity: Int

    init(capacity: Int) { self.capacity = capacity }

    func value(for key: PathHash, at now: NIODeadline) -> Value? {
        guard let entry = entries[key], entry.expires > now else { return nil }
        return .some(entry.value)
    }

    /// Changes an entry without extending its life.
    mutating func update(_ value: Value, for key: PathHash) { entries[key]?.value = value }

    /// - Parameter dropped: is given each value that is replaced, has expired or has to make room.
    mutating func insert(
        _ value: Value, for key: PathHash, at now: NIODeadline, until expires: NIODeadline,
        dropped: (Value) -> Void = { _ in }
    ) {
        while let oldest = order.first, oldest.expires <= now || order.count >= capacity {
            order.removeFirst()
            if entries[oldest.key]?.expires == oldest.expires, let old = remove(oldest.key) { dropped(old) }
        }
        if let old = entries.updateValue((value, expires), forKey: key) { dropped(old.value) }
        order.append((key, expires))
    }

    mutating func remove(_ key: PathHash) -> Value? { entries.removeValue(forKey: key).map(\.value) }

    mutating func removeAll(dropped: (Value) -> Void = { _ in }) {
        for entry in entries.values { dropped(entry.value) }
        entries.removeAll(keepingCapacity: true)
        order.removeAll(keepingCapacity: true)
    }
}
