import Daemon
import Glibc
import JSON
import Synchronization

/// What has changed among the resources that a host keeps copies of.
package struct CopyChanges<Value: StoredValue>: StoredValue {
    /// Of all resources, by id.
    let generations: [String: String]
    /// Some of those of which the host has another generation.
    var changed: [String: Value] = [:]

    /// - Parameter read: returns `nil` for a resource that has gone meanwhile.
    package init(
        _ generations: [String: String], known: [String: String], limit: Int, read: (_ id: String) throws -> Value?
    ) rethrows {
        self.generations = generations
        for id in generations.keys.sorted().filter({ known[$0] != generations[$0] }).prefix(limit) {
            changed[id] = try read(id)
        }
    }
}

/// A host's copies of resources, in memory and one file each, for the times when no control node responds.
package final class KeptCopies<Value: StoredValue>: Sendable {
    private struct Copy: StoredValue {
        let generation: String
        let value: Value
    }

    private let directory: String
    private let copies = Mutex<[String: Copy]>([:])

    /// Files that cannot be read are left out, and fetched again.
    package init(in directory: String) {
        self.directory = directory
        for id in (try? DirectoryListing.names(in: directory)) ?? [] where UUIDText.isOne(id) {
            let json = try? JSONValue(parsing: AtomicFile.read("\(directory)/\(id)", limit: 32 << 20) ?? [])
            let copy = try? json?.read(as: Copy.self)
            copies.withLock { $0[id] = copy }
        }
    }

    package subscript(id: String) -> Value? { copies.withLock { $0[id]?.value } }

    /// Asks until nothing is left to fetch. For one thread.
    package func refresh(_ fetch: (_ known: [String: String]) throws -> CopyChanges<Value>) throws {
        for _ in 0..<1000 {
            let known = copies.withLock { $0.mapValues(\.generation) }
            let changes = try fetch(known)
            for id in known.keys where changes.generations[id] == nil {
                copies.withLock { $0[id] = nil }
                unlink("\(directory)/\(id)")
            }
            let fetched = changes.changed.filter { UUIDText.isOne($0.key) }
            for (id, value) in fetched {
                let copy = Copy(generation: changes.generations[id] ?? "", value: value)
                copies.withLock { $0[id] = copy }
                mkdir(directory, 0o700)
                try AtomicFile.write(copy.stored.encoded, to: "\(directory)/\(id)", mode: 0o600)
            }
            if fetched.isEmpty || changes.generations.allSatisfy({ fetched[$0] != nil || known[$0] == $1 }) { return }
        }
    }
}
