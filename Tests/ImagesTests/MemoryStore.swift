import Access
import NIOConcurrencyHelpers
import NIOCore
import PlatformKit
import Testing

/// Objects in memory.
final class MemoryStore: BulkStore {
    private let objects = NIOLockedValueBox<[String: [UInt8]]>([:])
    private let fault = NIOLockedValueBox<Fault?>(nil)

    var isEmpty: Bool { objects.withLockedValue { $0.isEmpty } }
    var count: Int { objects.withLockedValue { $0.count } }

    /// Nothing can be read or written any more, or it can again.
    func fail(_ fault: Fault?) { self.fault.withLockedValue { $0 = fault } }

    private func check() throws { if let fault = fault.withLockedValue({ $0 }) { throw fault } }

    func write(_ name: String, hashedBy md5: SeriesMD5, _ next: @escaping () throws -> ByteBuffer?) throws {
        try check()
        var bytes: [UInt8] = []
        while let chunk = try next() { bytes += chunk.readableBytesView }
        bytes.withUnsafeBytes(md5.update)
        _ = md5.finish()
        objects.withLockedValue { $0[name] = bytes }
    }

    func read(_ name: String, _ range: Range<Int64>, _ body: @escaping (ByteBuffer) throws -> Void) throws {
        try check()
        let bytes = try #require(objects.withLockedValue { $0[name] }, "\(name)")
        try body(ByteBuffer(bytes: bytes[Int(range.lowerBound)..<Int(range.upperBound)]))
    }

    func remove(_ name: String) throws {
        try check()
        objects.withLockedValue { $0[name] = nil }
    }
}

/// Storage policies in memory, the first one for those who choose none.
struct MemoryStores: BulkStores {
    let places: [BulkPlace]
    let all: [MemoryStore]

    init(_ names: [String] = ["Policy-0"], closed: Set<String> = []) {
        places = names.enumerated().map { index, name in
            BulkPlace(number: index, name: name, isDefault: index == 0, isClosed: closed.contains(name))
        }
        all = names.map { _ in MemoryStore() }
    }

    subscript(name: String) -> MemoryStore { all[places.firstIndex { $0.name == name } ?? 0] }

    func objects(_ place: Int) -> any BulkStore { all[place] }
    func first() -> Int? { 0 }
}
