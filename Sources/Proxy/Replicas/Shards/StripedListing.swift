import NIOCore
import StorageWire

/// A page of a range that is striped over several tables. Bound to its event loop.
///
/// A name is in one stripe, so each stripe is listed as any table is, and the pages only have to be interleaved. A
/// common prefix can be in all of them.
final class StripedListing {
    private struct Entry {
        let name: [UInt8]
        let encoded: ByteBuffer
    }

    private let loop: ReplicaLoop
    private let reserve: ((Int) -> Bool)?
    private let completion: ShardedListing.Completion
    /// Those that may have more entries.
    private var stripes: [TableTarget]
    /// Its marker follows the entries that have been taken.
    private var query: ListTable
    private var entries = ByteBuffer()
    private var count = 0

    private init(
        _ loop: ReplicaLoop, _ stripes: [TableTarget], _ query: ListTable, reserve: ((Int) -> Bool)?,
        completion: @escaping ShardedListing.Completion
    ) {
        self.loop = loop
        self.stripes = stripes
        self.query = query
        self.reserve = reserve
        self.completion = completion
    }

    static func run(
        _ loop: ReplicaLoop, _ stripes: [TableTarget], _ query: ListTable, reserve: ((Int) -> Bool)?,
        completion: @escaping ShardedListing.Completion
    ) {
        // Three standard deviations above a stripe's mean share.
        let mean = query.limit / stripes.count
        let share = min(query.limit, mean + 3 * Int(Double(mean).squareRoot()) + 4)
        StripedListing(loop, stripes, query, reserve: reserve, completion: completion).fetch(share)
    }

    /// Asks each stripe for so many entries.
    private func fetch(_ limit: Int) {
        var part = query
        part.limit = limit
        var pages = [[Entry]](repeating: [], count: stripes.count)
        var held = entries.readableBytes
        loop.runAll(stripes.count) { [self] index, done in
            let reserveMore = reserve.map { reserve in { (bytes: Int) in reserve(held + bytes) } }
            TableListing.run(loop, onTable: stripes[index], part, reserve: reserveMore) { outcome in
                switch outcome {
                case .failure(let failure): done(failure)
                case .success(let page):
                    held += page.encodedEntries.readableBytes
                    guard let decoded = try? Self.decode(page.encodedEntries) else {
                        return done(ListingPage.unreadable)
                    }
                    pages[index] = decoded
                    done(nil)
                }
            }
        } then: { [self] result in
            if case .failure(let failure) = result { return completion(.failure(failure)) }
            take(pages, limit: limit)
        }
    }

    private func take(_ pages: [[Entry]], limit: Int) {
        // Past the end of a full page, nothing is known of that stripe.
        let bound = pages.filter { $0.count >= limit }.compactMap(\.last?.name).min(by: precedes)
        func isKnown(_ entry: Entry) -> Bool { bound.map { !precedes($0, entry.name) } ?? true }
        var previous: [UInt8]?
        for entry in pages.flatMap({ $0.prefix(while: isKnown) }).sorted(by: { precedes($0.name, $1.name) }) {
            guard count < query.limit else { break }
            guard entry.name != previous else { continue }
            entries.writeImmutableBuffer(entry.encoded)
            count += 1
            previous = entry.name
        }
        guard let bound, count < query.limit else { return completion(.success((count, entries))) }
        query.marker = bound
        stripes = zip(stripes, pages).filter { $1.count >= limit || !$1.allSatisfy(isKnown) }.map(\.0)
        // Any one stripe can fill the page now, so there is no third round.
        fetch(query.limit - count)
    }

    private func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
        query.reverse ? right.lexicographicallyPrecedes(left) : left.lexicographicallyPrecedes(right)
    }

    private static func decode(_ page: ByteBuffer) throws(WireError) -> [Entry] {
        var reader = WireReader(page)
        var rest = page
        var decoded: [Entry] = []
        while reader.remaining > 0 {
            let name =
                switch try ListingEntry(from: &reader, sharesMemory: true) {
                case .row(let row): row.name
                case .subdirectory(let name): name
                }
            guard let encoded = rest.readSlice(length: rest.readableBytes - reader.remaining) else { break }
            decoded.append(Entry(name: name, encoded: encoded))
        }
        return decoded
    }
}
