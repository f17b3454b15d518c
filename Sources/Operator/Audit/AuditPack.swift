import JSON
import LocalNode

/// How far a chain of batches reaches, and what verifies it in another cluster.
package struct AuditChain: StoredValue, Equatable {
    /// The batch with the highest sequence.
    package var head: AuditLink
    /// The time of the latest record. After a rollback of a data directory, another batch than the head has it.
    package var latest: Int
    /// The key of the signatures, in hexadecimal.
    let key: String
    /// Batches from before this time may have expired.
    var horizon = 0
    /// What the records call projects and users that have another id since a recovery, by that id.
    var aliases: [String: String] = [:]
}

/// Batches of the audit log in one object at a backup target. See Documentation/formats/cloud-backup.md.
package struct AuditPack {
    private struct Header: StoredValue {
        struct Entry: StoredValue {
            let name: String
            let length: Int
        }

        var version = 1
        let horizon: Int
        let chains: [AuditChain]
        let batches: [Entry]
    }

    /// That of the log when the pack was made.
    package var horizon = 0
    /// How far this pack and those before it reach.
    package var chains: [AuditChain] = []
    var batches: [(name: BatchName, bytes: [UInt8])] = []

    /// The time of its latest record, in microseconds since 1970.
    package var latest: Int { batches.map(\.name.last).max() ?? 0 }

    package var encoded: [UInt8] {
        let entries = batches.map { Header.Entry(name: $0.name.text, length: $0.bytes.count) }
        var bytes = Header(horizon: horizon, chains: chains, batches: entries).stored.encoded + [10]
        for batch in batches { bytes.append(contentsOf: batch.bytes) }
        return bytes
    }

    init() {}

    package init(decoding bytes: [UInt8]) throws {
        let json = try JSONValue(parsing: bytes.prefix { $0 != 10 })
        guard json["version"]?.integer == 1 else { throw CommandError("a newer version has copied the audit log") }
        let header = try json.read(as: Header.self)
        var rest = bytes.drop { $0 != 10 }.dropFirst()
        for entry in header.batches {
            guard let name = BatchName(entry.name), (0...rest.count).contains(entry.length) else {
                throw CommandError("a copy of the audit log is not valid")
            }
            batches.append((name, Array(rest.prefix(entry.length))))
            rest = rest.dropFirst(entry.length)
        }
        horizon = header.horizon
        chains = header.chains
    }
}
