import Access
import CloudBackups
package import JSON
package import NIOCore
package import PlatformKit
package import Proxy

/// The histories of the space of buckets, accounts and the store in a copy.
///
/// It has to be applied after the buckets, because the `usage` worker deletes the history of one that is missing.
package struct UsageHistoryPart: CopyPart {
    package let name = "usage-history"
    package let title = "the history of usage"

    private let loop: NIOLoopBound<ProxyLoop>

    private struct Record: StoredValue {
        let name: String
        /// In base64.
        let points: String
    }

    private static let batchSize = 256

    package init(_ loop: NIOLoopBound<ProxyLoop>) { self.loop = loop }

    /// A sample is not worth a copy of its own.
    package func changeMark() -> String { "" }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        var marker = ""
        while true {
            let entries = try run { [marker] loop in loop.future { try await UsageArchive(loop).entries(after: marker) }
            }
            guard let last = entries.last else { return }
            for entry in entries {
                let points = String(decoding: ByteText.base64(entry.points), as: UTF8.self)
                try write(Record(name: entry.name, points: points).stored)
            }
            marker = last.name
        }
    }

    /// A history refuses nothing and replaces nothing, so the operator has nothing to decide.
    package func plan(_ copy: PartCopy, _ recovery: Recovery) {}

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        var batch: [UsageArchive.Entry] = []
        func flush() throws {
            try run { [batch] loop in loop.future { try await UsageArchive(loop).recover(batch) } }
            batch = []
        }
        try copy.forEach { json in
            let record = try json.read(as: Record.self)
            guard let points = ByteText.bytes(base64: record.points.utf8) else {
                throw CommandError("the history \(record.name) is damaged")
            }
            batch.append(UsageArchive.Entry(name: record.name, points: points))
            if batch.count == Self.batchSize { try flush() }
        }
        try flush()
        return []
    }

    private func run<Value: Sendable>(_ start: @escaping @Sendable (ProxyLoop) -> EventLoopFuture<Value>) throws
        -> Value
    {
        try loop.eventLoop.flatSubmit { [loop] in start(loop.value) }.wait()
    }
}
