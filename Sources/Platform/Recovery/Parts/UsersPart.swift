package import Access
import CloudBackups
import Daemon
package import JSON
package import LocalNode
package import PlatformKit

/// The users file in a copy: the store's users, projects' IAM, and the marks of what is revoked or disabled.
package struct UsersPart: CopyPart {
    package let name = "users"
    package let title = "the store's users and projects' IAM"

    private let store: UserStore
    private let clusterKey: ClusterKey

    private static let plurals: [(kind: PrincipalKind, name: String)] = [
        (.provider, "IAM identity providers"), (.policy, "IAM policies"), (.role, "IAM roles"), (.group, "IAM groups"),
        (.user, "users of the store and of IAM"),
    ]

    package init(_ store: UserStore, clusterKey: ClusterKey) {
        self.store = store
        self.clusterKey = clusterKey
    }

    package init(_ directory: ClusterDirectory) throws {
        let identity = try directory.open()
        self.init(directory.users(identity), clusterKey: identity.accessKey)
    }

    package func changeMark() throws -> String { try store.version()?.mark ?? "" }

    package func export(for place: PartPlace, write: (JSONValue) throws -> Void) throws {
        try store.load().exportEntries { try write(.string(String(decoding: ByteText.base64($0), as: UTF8.self))) }
    }

    package func plan(_ copy: PartCopy, _ recovery: Recovery) throws {
        var (adoption, file) = (try self.adoption(of: copy, recovery), try store.load())
        try adoption.apply(to: &file)
        for plural in Self.plurals { recovery.count(adoption.counts[plural.kind] ?? 0, as: plural.name) }
        for note in adoption.notes {
            recovery.note(note.isSkipped ? .skipped : .substituted, note.kind, id: "", name: note.name, note.detail)
        }
    }

    package func apply(_ copy: PartCopy, _ recovery: Recovery) throws -> [PartResult] {
        var adoption = try self.adoption(of: copy, recovery)
        var (trial, file) = (adoption, try store.load())
        try trial.apply(to: &file)
        guard trial.hasChanges else { return [] }
        try store.edit { users throws(UserFile.Failure) in try adoption.apply(to: &users) }
        return []
    }

    private func adoption(of copy: PartCopy, _ recovery: Recovery) throws -> UserAdoption {
        var lost = try users(in: copy)
        let (request, now) = (recovery.request, UInt64(clamping: recovery.world.clock.ticks))
        if let later = try copy.readLater(for: request, users) {
            var narrowed = lost
            for fact in try LaterRevocations(in: later, now: now).apply(to: &narrowed, accounts: request.projects) {
                let outcome =
                    fact.holds && !request.liftsRevocations ? "which still holds" : "which the recovery undoes"
                recovery.note(
                    .substituted, fact.kind, id: "", name: fact.name, "\(fact.text) after this copy, \(outcome)")
            }
            if !request.liftsRevocations { lost = narrowed }
        }
        var adoption = UserAdoption(of: lost, renamed: recovery.renamed, accounts: request.projects, now: now)
        if !request.mayContact("identity-provider") {
            adoption.obstacleToProviders = "a drill contacts it only with --contact identity-provider"
        }
        return adoption
    }

    private func users(in copy: PartCopy) throws -> UserFile {
        var file = UserFile(clusterKey: clusterKey)
        try copy.forEach { record in
            try file.insertExported(record.string.flatMap { ByteText.bytes(base64: $0.utf8) } ?? [])
        }
        return file
    }
}
