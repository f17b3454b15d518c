import Access
import SQL
import Synchronization

/// Ends the link keys that a user has set, at any node, when the user is deleted.
final class LinkKeyMakers: Sendable {
    private struct State {
        /// The ids of the users who have set a link key.
        var users: Set<String> = []
        var sequence: Int?
        var revision: UInt64?
    }

    private let users: StoreUsers
    private let state = Mutex(State())

    init(users: StoreUsers) { self.users = users }

    /// A user who is missing at the first call does not count as deleted: a recovery may bring them back.
    func endKeysOfDeletedUsers() throws {
        guard let store = users.store else { return }
        try state.withLock { state in
            let (sequence, revision) = (store.ledger.sequence, users.database.revision)
            guard sequence != state.sequence || revision != state.revision else { return }
            let keys = store.ledger.changes(after: state.sequence ?? 0).map(\.record)
                .filter { CredentialChain.Prefix.linkKey.rest(of: $0.id) != nil }
            let makers = state.users.union(
                keys.compactMap { $0.chain.holder.flatMap(CredentialChain.Prefix.user.rest) })
            let present = try users.database.read { rows in
                try makers.filter { try rows.row("SELECT 1 FROM user WHERE id = ?", [.text($0)]) != nil }
            }
            let deleted = state.sequence == nil ? [] : makers.subtracting(present).map(CredentialMakers.id(ofUser:))
            if !deleted.isEmpty {
                try store.edit { [now = users.ticks] file throws(UserFile.Failure) in
                    for id in deleted { try file.markRevoked(id, now: now) }
                }
            }
            state = State(users: present, sequence: sequence, revision: revision)
        }
    }
}
