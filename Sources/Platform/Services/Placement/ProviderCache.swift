import PlatformKit
import SQL
import ServiceAPI
import Synchronization

/// All providers in memory. Each use reads only the rows that have changed since the last, on this node or another,
/// so it is never older than the caller's transaction.
final class ProviderCache: Sendable {
    private struct State {
        var revision: Int64 = -1
        var deletions: Int64 = 0
        var providers: [Provider] = []
        var positions: [ProviderID: Int] = [:]
    }

    private let state = Mutex(State())

    /// Call it in a transaction that has changed no provider: that change could still be rolled back.
    func providers(in rows: SQLConnection) throws -> [Provider] {
        let changes = try rows.row("SELECT revision, deletions FROM provider_changes")
        let revision = changes?.integer("revision") ?? 0
        let deletions = changes?.integer("deletions") ?? 0
        return try state.withLock { state in
            guard revision > state.revision else { return state.providers }
            if deletions != state.deletions { state = State(deletions: deletions) }
            for var provider in try Provider.all(where: "revision > ?", [.integer(state.revision)], in: rows) {
                provider.cachedSummary = provider.summary(Coding(.response))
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
