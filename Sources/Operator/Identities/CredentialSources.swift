package import Access
import ClusterMap
import Daemon
import Diagnostics
import Glibc
package import LocalNode

/// The places that know credentials: the users file, the identity service and the nodes' ledgers. All methods block.
package protocol CredentialSources {
    /// Whether an identity service has the store's users too.
    var sharesUsers: Bool { get }

    func users() throws -> UserFile
    func editUsers(_ change: (inout UserFile) throws(UserFile.Failure) -> Void) throws

    /// Throws if no identity service responds.
    func stored(matching origin: CredentialChain) throws -> [CredentialRecord]
    func endStored(_ records: [CredentialRecord]) throws

    /// `silent` has the names of the nodes that have not responded.
    func seen(matching origin: CredentialChain) throws -> (records: [CredentialRecord], silent: [String])
    /// Lets every node name these credentials when it refuses them.
    func remember(_ records: [CredentialRecord]) throws

    /// Returns when the nodes that can be reached go by the changes so far.
    func waitForNodes()
}

/// The sources of a data directory's cluster.
package struct ClusterCredentials: CredentialSources {
    package let sharesUsers: Bool
    private let store: UserStore
    private let calls: CallClient?
    private let nodes: [MapNode]

    /// A full ledger has fewer.
    private static let maxPages = 1000

    /// - Parameter cluster: `nil` while the node is stopped. Then there is only the users file.
    package init(_ directory: ClusterDirectory, cluster: ClusterClient?) throws {
        store = directory.users(try directory.open())
        let map = try? directory.storedMap()
        sharesUsers = map?.nodes.contains { $0.cloudDatabase != nil } ?? false
        calls = try cluster.map { try CallClient($0.client, in: directory) }
        nodes = try cluster?.map().nodes.filter(\.role.hasAPI) ?? []
    }

    package func users() throws -> UserFile {
        do { return try store.load() } catch { throw CommandError("\(store.path): \(error)") }
    }

    package func editUsers(_ change: (inout UserFile) throws(UserFile.Failure) -> Void) throws {
        do { try store.edit(change) } catch { throw CommandError("\(store.path): \(error)") }
    }

    package func stored(matching origin: CredentialChain) throws -> [CredentialRecord] {
        try running().ask(any: nodes, CredentialCalls.stored, origin.ids)
    }

    package func endStored(_ records: [CredentialRecord]) throws {
        _ = try running().ask(any: nodes, CredentialCalls.end, records)
    }

    package func seen(matching origin: CredentialChain) throws -> (records: [CredentialRecord], silent: [String]) {
        guard let calls else { return ([], ["this node"]) }
        var (records, silent): ([CredentialRecord], [String]) = ([], [])
        for (node, result) in zip(nodes, try calls.ask(all: nodes, CredentialCalls.seen, origin.ids)) {
            if let found = try? result.get() { records += found } else { silent.append(node.name) }
        }
        return (records, silent)
    }

    /// The ledger of one node, which also has what it has fetched from the others. A record may come twice.
    package func ledger() throws -> [CredentialRecord] {
        var (known, records) = (CredentialCalls.Changes(), [CredentialRecord]())
        for _ in 0..<Self.maxPages {
            let page = try running().ask(any: nodes, CredentialCalls.changes, known)
            records += page.records
            // A busy node always has newer changes, so a page that is at most half full is the last.
            if CredentialRecord.firstPage(of: page.records + page.records).count == 2 * page.records.count { break }
            known = CredentialCalls.Changes(run: page.run, sequence: page.sequence)
        }
        return records
    }

    package func remember(_ records: [CredentialRecord]) throws {
        _ = try calls?.ask(all: nodes, CredentialCalls.remember, CredentialRecord.firstPage(of: records))
    }

    /// Other nodes keep a response of the identity service for `DistantAnswers.fresh`.
    package func waitForNodes() {
        if !nodes.isEmpty { sleep(nodes.count > 1 ? UInt32(DistantAnswers.fresh) + 1 : 1) }
    }

    private func running() throws -> CallClient {
        guard let calls else { throw CommandError("this node is not running") }
        return calls
    }
}
