package import Access
package import NIOCore

/// Where services keep what is large: objects of the store, which belong to it and to no account. Calls block.
package protocol BulkStore: Sendable {
    /// Stores an object, or replaces it, with the bytes that `next` gives until it gives none.
    ///
    /// - Parameter md5: has the object as its next body afterwards: the store hashes the bytes anyway. Of no use after a failure.
    /// - Throws: what `next` throws; then nothing is stored.
    func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws

    /// Hands a part of an object to `body`, piece by piece.
    func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws

    /// Sends the start of a part of an object to a client, as far as that works without a copy for each piece. Returns
    /// the number of bytes. The caller gets the rest from `read`, which also reports any failure.
    func send(_ name: String, _ range: Range<Int64>, to output: ResponseOutput) -> Int64

    /// Removes an object, if it is there.
    func remove(_ name: String) throws
}

extension BulkStore {
    package func send(_ name: String, _ range: Range<Int64>, to output: ResponseOutput) -> Int64 { 0 }
}

/// The places that a service can keep things in: the storage policies of the store.
package protocol BulkStores: Sendable {
    /// All there are, as they are called now.
    var places: [BulkPlace] { get }

    /// The objects in a place.
    ///
    /// - Parameter place: its number.
    func objects(_ place: Int) throws -> any BulkStore

    /// Where things are that were kept before there was a choice; `nil`: there are none. Blocks.
    func first() throws -> Int?
}

/// A storage policy, for services.
package struct BulkPlace: Equatable, Sendable {
    /// It stays, whatever the name becomes.
    package let number: Int
    package let name: String
    /// Further names.
    package let aliases: [String]
    package let isDefault: Bool
    /// Nothing new gets there.
    package let isClosed: Bool
    /// Guests' disks go there, and not to the default one.
    package var isForGuests = false

    package init(number: Int, name: String, aliases: [String] = [], isDefault: Bool = false, isClosed: Bool = false) {
        self.number = number
        self.name = name
        self.aliases = aliases
        self.isDefault = isDefault
        self.isClosed = isClosed
    }

    /// Whether it is called this, in any case.
    package func answers(to name: String) -> Bool {
        ([self.name] + aliases).contains { $0.lowercased() == name.lowercased() }
    }
}
