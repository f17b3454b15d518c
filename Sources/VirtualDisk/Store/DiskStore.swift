package import NIOCore
package import Ring

/// The object store as virtual disks need it. Reads and conditional writes of one object must be linearizable.
///
/// Calls may come from any thread. Each completion is called once, on any thread, possibly before the call returns.
package protocol DiskStore: Sendable {
    /// Stores the concatenated parts durably, or yields `false` if the condition does not hold.
    ///
    /// A store that retries internally may yield `false` because of this call's own first attempt.
    func put(
        _ name: String, _ parts: [ByteBuffer], if condition: StoreCondition, reserveAccess: ReserveAccess,
        then: @escaping DiskCompletion<Bool>)

    /// Yields the part of the object that lies in `span`, or `nil` if there is no such object.
    func get(_ name: String, _ span: ByteSpan, then: @escaping DiskCompletion<ByteBuffer?>)

    /// As `get`, for an object of which every copy that has the range has the same bytes there. One replica is enough.
    func getImmutable(_ name: String, _ range: Range<Int>, then: @escaping DiskCompletion<ByteBuffer?>)

    /// Reads many small ranges of such objects with few requests. Ranges of one object should be neighbours.
    ///
    /// It yields `nil` for each range that it did not get, whatever the reason. `getImmutable` then decides.
    func gather(_ ranges: [(name: String, range: Range<Int>)], then: @escaping @Sendable ([ByteBuffer?]) -> Void)

    /// Yields up to `limit` objects in name order, starting after `marker`.
    func list(prefix: String, after marker: String, limit: Int, then: @escaping DiskCompletion<[ListedObject]>)

    /// Deleting an object that does not exist succeeds.
    func delete(_ name: String, then: @escaping DiskCompletion<Void>)

    /// Yields a time during the `put` of an object, in microseconds since 1970, or `nil` if there is no such object.
    func time(of name: String, then: @escaping DiskCompletion<Int64?>)
}

extension DiskStore {
    package func getImmutable(_ name: String, _ range: Range<Int>, then: @escaping DiskCompletion<ByteBuffer?>) {
        get(name, .range(range), then: then)
    }

    package func gather(
        _ ranges: [(name: String, range: Range<Int>)], then: @escaping @Sendable ([ByteBuffer?]) -> Void
    ) {
        then(ranges.map { _ in nil })
    }

    /// A store without times can do everything but rewind.
    package func time(of name: String, then: @escaping DiskCompletion<Int64?>) {
        then(.failure(.invalid("the store does not record when objects were written")))
    }
}

/// What a write requires of the object it replaces.
package enum StoreCondition: Sendable {
    case absent
    /// The object exists with exactly these bytes.
    case unchanged(ByteBuffer)
}

/// The bytes of an object that a read asks for.
package enum ByteSpan: Sendable {
    case all
    case range(Range<Int>)
    case last(Int)

    /// The part of the span that an object of this size has.
    package func clamped(toSize size: Int) -> Range<Int> {
        switch self {
        case .all: 0..<size
        case .range(let range): range.clamped(to: 0..<size)
        case .last(let count): max(0, size - count)..<size
        }
    }
}

/// One row of a listing.
package struct ListedObject: Equatable, Sendable {
    package var name: String
    package var size: Int

    package init(name: String, size: Int) {
        self.name = name
        self.size = size
    }
}
