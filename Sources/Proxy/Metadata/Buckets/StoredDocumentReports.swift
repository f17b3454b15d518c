import Access
import Logging
import S3Protocol
import StorageWire
import Synchronization

/// Logs the stored configurations of buckets that would be refused today, each version of a document once.
final class StoredDocumentReports: Sendable {
    private struct Document: Hashable {
        var account: [UInt8]
        var bucket: [UInt8]
        var item: [UInt8]
        var timestamp: UInt64
    }

    private typealias Check = @Sendable (TableHead) -> [String]

    private let logger: Logger
    private let checked = Mutex<Set<Document>>([])

    /// When more are remembered, all are forgotten and reported again.
    private static let maxRemembered = 100_000
    /// Log lines for one document.
    private static let maxProblems = 10

    private static let checks: [[UInt8]: Check] = [
        S3Item.policy: { policyProblems($0) },
        S3Item.lifecycle: { $0.lifecycle?.problems ?? ["The document can't be read"] },
        S3Item.replication: { $0.replication?.problems ?? ["The document can't be read"] },
        S3Item.inventory: { $0.inventories.compactMap(\.problem).map { "An inventory is disabled: \($0)" } },
        S3Item.cors: { schemaProblems($0.item(S3Item.cors), "cors") },
        S3Item.website: { schemaProblems($0.item(S3Item.website), "website") },
        S3Item.notifications: { notificationProblems($0) },
        Array("X-Container-Read".utf8): { referrerProblems($0) },
    ]

    init(logger: Logger) { self.logger = logger }

    /// Checks the documents of a bucket that have not been checked yet.
    func check(_ head: TableHead) {
        for item in head.metadata where !item.value.isEmpty {
            guard let check = Self.checks[item.name] else { continue }
            let document = Document(
                account: head.account, bucket: head.container, item: item.name, timestamp: item.timestamp.rawValue)
            let isNew = checked.withLock { checked in
                if checked.count >= Self.maxRemembered { checked.removeAll() }
                return checked.insert(document).inserted
            }
            guard isNew else { continue }
            for problem in check(head).prefix(Self.maxProblems) {
                logger.warning(
                    "A stored bucket configuration is invalid; replace it",
                    metadata: [
                        "account": "\(String(decoding: head.account, as: UTF8.self))",
                        "bucket": "\(String(decoding: head.container, as: UTF8.self))",
                        "configuration": "\(String(decoding: item.name, as: UTF8.self))", "problem": "\(problem)",
                    ])
            }
        }
    }

    private static func policyProblems(_ head: TableHead) -> [String] {
        guard let policy = head.bucketPolicy else { return ["The document can't be read"] }
        return policy.problem.map { [$0] } ?? []
    }

    private static func schemaProblems(_ stored: [UInt8]?, _ subresource: String) -> [String] {
        let document = stored.flatMap { try? XMLElement.parse($0) }
        return XMLSchema.request(for: subresource)?.problem(in: document).map { [$0] } ?? []
    }

    private static func notificationProblems(_ head: TableHead) -> [String] {
        do throws(S3Error) { try head.notifications?.checkFilters() } catch { return [error.message] }
        return schemaProblems(head.item(S3Item.notifications), "notification")
    }

    private static func referrerProblems(_ head: TableHead) -> [String] {
        do throws(ContainerACL.ParseError) {
            _ = try ContainerACL(parsing: head.value(of: "X-Container-Read") ?? [], for: .read)
            return []
        } catch {
            return [String(decoding: error.text.prefix(200), as: UTF8.self)]
        }
    }
}
