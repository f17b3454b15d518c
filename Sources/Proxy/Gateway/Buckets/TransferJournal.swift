import StorageWire

/// Lists the transfers that have begun, so that `ringfort doctor` finds the buckets that refuse writes.
///
/// Each has an empty object `FROM/TO/BUCKET` in the store's own account. Only the buckets' `TransferMark`s say whether
/// it is unfinished. Bound to its event loop.
package struct TransferJournal {
    /// Accounts are with their prefix.
    package struct Entry: Equatable, Sendable {
        package let from, to, bucket: [UInt8]

        fileprivate var name: [UInt8] { Array([from, to, bucket].joined(separator: [UInt8(ascii: "/")])) }
    }

    private let loop: ProxyLoop

    private static let container = "transfers"
    private static let maxListed = 100

    package init(_ loop: ProxyLoop) { self.loop = loop }

    /// Those that are running or were interrupted.
    package func unfinished() async throws(OperationError) -> [Entry] {
        guard try await loop.replicas.read(table).isLive else { return [] }
        let page = try await loop.replicas.page(table, after: [], limit: Self.maxListed)
        var entries: [Entry] = []
        for row in page.rows {
            let parts = row.name.split(separator: UInt8(ascii: "/")).map { Array($0) }
            guard parts.count == 3 else { continue }
            for (account, other) in [(parts[0], parts[1]), (parts[1], parts[0])] {
                let state = try await loop.replicas.read(
                    TableTarget(cluster: loop.cluster, account: account, container: parts[2]))
                guard state.isLive, TransferMark(of: state.head)?.otherAccount == other else { continue }
                entries.append(Entry(from: parts[0], to: parts[1], bucket: parts[2]))
                break
            }
        }
        return entries
    }

    /// - Parameter policy: for the journal's container, if there is none yet.
    func add(_ entry: Entry, policy: UInt8) async throws(OperationError) {
        let state = try await loop.replicas.read(table)
        let objects = OwnObjects(loop, container: Self.container, policy: state.head?.policy ?? policy)
        let name = String(decoding: entry.name, as: UTF8.self)
        _ = try await loop.records.putEmpty(
            at: objects.find(name), ObjectMetadata(contentType: Array("application/json".utf8)))
    }

    /// An entry that stays after a failure is harmless.
    func remove(_ entry: Entry) async {
        guard let head = (try? await loop.replicas.read(table))?.head,
            let place = ObjectTarget(
                cluster: loop.cluster, policy: head.policy, account: head.account, container: head.container,
                object: entry.name)
        else { return }
        _ = try? await loop.records.delete(place)
    }

    private var table: TableTarget {
        TableTarget(cluster: loop.cluster, account: LeftSegments.account, container: Array(Self.container.utf8))
    }
}
