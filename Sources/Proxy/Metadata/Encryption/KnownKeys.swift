package import Access
import Synchronization

/// What the key manager says about a key, apart from its material.
package struct KeyFacts: Equatable, Sendable {
    package let id: String
    package let name: String?
    package let project: String
    /// Set for a private key: its creator, and the users in its ACL.
    package var creator: String?
    package var readers: [String] = []
    /// Whether the lookup has made it from an unknown id.
    package var isNew = false

    package init(id: String, name: String?, project: String) {
        self.id = id
        self.name = name
        self.project = project
    }

    /// A private key needs the right to read its secret. Any other serves whoever may use the object.
    package func mayBeUsed(by identity: Identity?) -> Bool {
        guard let creator else { return true }
        guard let identity else { return false }
        if readers.contains(where: { identity.user.elementsEqual($0.utf8) }) { return true }
        guard identity.accountOfGroups == StorageAccount.name(of: project.utf8) else { return false }
        func hasRole(_ name: String) -> Bool { identity.groups.contains { $0.elementsEqual(name.utf8) } }
        return hasRole("admin")
            || identity.user.elementsEqual(creator.utf8) && (hasRole("member") || hasRole("manager"))
    }
}

/// The facts of the keys in a `ManagedKeyCache`. Each response is noted here before the cache gets it.
package final class KnownKeys: Sendable {
    private typealias Table = [KeyQuery: KeyFacts]

    private let tables = Mutex<(newer: Table, older: Table)>(([:], [:]))

    /// Of each table. The cache holds no more.
    private static let maxEntries = 10_000

    package init() {}

    package func note(_ facts: KeyFacts?, for query: KeyQuery) {
        tables.withLock { tables in
            if tables.newer.count >= Self.maxEntries { tables = ([:], tables.newer) }
            tables.newer[query] = facts
            tables.older[query] = nil
        }
    }

    /// Only the first caller is told that a key is new.
    package func facts(for query: KeyQuery) -> KeyFacts? {
        tables.withLock { tables in
            let facts = tables.newer[query] ?? tables.older[query]
            if facts?.isNew == true {
                tables.newer[query]?.isNew = false
                tables.older[query]?.isNew = false
            }
            return facts
        }
    }
}

/// The client for whom a key is looked up. The store's own workers are none, and may use every key.
package protocol KeyUser: AnyObject {
    /// Is shown the key manager's response, and throws if it is a key that this client may not use.
    func admit(_ response: ManagedKeyCache.Response, to query: KeyQuery) throws(EncryptionProblem)

    /// Whether an id that names no key is meant to create one.
    func createsKeys(in account: [UInt8]) -> Bool
}
