import ClusterMap
import Daemon
import Diagnostics
package import LocalNode
import Monitoring
import RemoteCalls

/// Reads and changes the alert channels from the command line. It needs no majority.
package struct AlertClient {
    private let calls: CallClient
    private let nodes: [MapNode]
    private let ownID: String?

    package init(_ cluster: ClusterClient, in directory: ClusterDirectory) throws {
        calls = try CallClient(cluster.client, in: directory)
        nodes = try cluster.map().nodes
        ownID = try MemberFile.open(directory)?.node
    }

    /// The merged copies of all nodes that respond.
    package func state() throws -> AlertState {
        try ask(AlertCalls.merge, AlertState()).reduce(into: AlertState()) { state, copy in
            if let copy { state.merge(copy) }
        }
    }

    /// Returns the names of the nodes that do not have it yet.
    package func store(_ state: AlertState) throws -> [String] {
        try zip(nodes, ask(AlertCalls.store, state)).filter { $0.1 == nil }.map(\.0.name)
    }

    /// Has this node, or each, send a test message.
    package func test(_ channel: AlertChannel, fromAllNodes: Bool) throws -> [(node: String, failure: String?)] {
        let senders = nodes.filter { fromAllNodes || $0.id == ownID }
        guard !senders.isEmpty else { throw CommandError("this node is not in its cluster any more") }
        return try zip(senders, calls.ask(all: senders, AlertCalls.test, channel)).map { node, result in
            do { return (node.name, try result.get().failure) } catch { return (node.name, Finding.reason(error)) }
        }
    }

    /// Throws if no node responds.
    private func ask<Response>(_ call: NodeCall<AlertState, Response>, _ state: AlertState) throws -> [Response?] {
        let results = try calls.ask(all: nodes, call, state)
        let responses = results.map { try? $0.get() }
        if responses.allSatisfy({ $0 == nil }), case .failure(let error)? = results.first {
            throw CommandError(Finding.reason(error))
        }
        return responses
    }
}
