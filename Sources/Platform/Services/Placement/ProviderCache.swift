import SQL
import Synchronization

/// All providers in memory. Each use reads only the rows that have changed since the last, on this node or another,
/// so it is never older than the caller's transaction.
final class ProviderCache: Sendable {
    private struct State {
        var revision: Int64 = -1
        var deletions: Int64 = 0
        var providers: [Provider] = []
        var positions: [String: Int] = [:]
    }

    private let state = Mutex(State())

    /// Call it in a transaction that has changed no provider: that change could still be rolled back.
    func providers(in rows: SQLConnection) throws -> [Provider] {
        let changes = try rows.row("SELECT revision, deletions FROM provider_changes")
        let (revision, deletions) = (changes?.integer("revision") ?? 0, changes?.integer("deletions") ?? 0)
        return try state.withLock { state in
            guard revision > state.revision else { return state.providers }
            if deletions != state.deletions { state = State(deletions: deletions) }
            for provider in try Provider.all(where: "revision > ?", [.integer(state.revision)], in: rows) {
                if let position = state.positions[provider.id] {
                    state.providers[position] = provider
                } else {
                    state.positions[provider.id] = state.providers.count
                    state.providers.append(provider)
                }
            }
            state.revision = revision
            return state.providers
        }
    }
}
