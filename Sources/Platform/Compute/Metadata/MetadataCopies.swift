import PlatformKit
import SQL
import Synchronization

/// The metadata of one host's servers in memory, for the times when the database is down.
final class MetadataCopies: Sendable {
    private struct Copy {
        let server: Server
        let surroundings: MetadataDocuments.Surroundings
    }

    private let copies = Mutex<[String: Copy]>([:])

    func documents(of id: String, _ context: Context) -> MetadataDocuments? {
        copies.withLock { $0[id] }.map {
            MetadataDocuments(context: context, server: $0.server, known: $0.surroundings)
        }
    }

    /// Reads only the servers that have changed.
    func refresh(_ context: Context) throws {
        let rows = try context.read {
            try $0.rows(
                "SELECT id, updated_at FROM server WHERE deleted_at IS NULL AND host = ?",
                [.text(context.configuration.hostName)])
        }
        let current = Dictionary(rows.map { ($0.text("id") ?? "", $0.integer("updated_at")) }) { first, _ in first }
        copies.withLock { $0 = $0.filter { current[$0.key] != nil } }
        for (id, generation) in current where copies.withLock({ $0[id]?.server.updatedAt }) != generation {
            guard let server = try context.read({ try Server.find(id, in: $0) }) else { continue }
            let surroundings = try MetadataDocuments(context: context, server: server).surroundings()
            copies.withLock { $0[id] = Copy(server: server, surroundings: surroundings) }
        }
    }
}
