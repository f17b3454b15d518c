package import ClusterMap
import Diagnostics
package import LocalNode
import Monitoring
import RemoteCalls

/// Asks the nodes about their parts of the audit log. Blocks.
package struct AuditClient {
    private let calls: CallClient

    package init(_ cluster: ClusterClient, in directory: ClusterDirectory) throws {
        calls = try CallClient(cluster.client, in: directory)
    }

    /// Has the nodes store all their records. Returns the ends of their chains, and why records may be missing.
    package func flush(_ nodes: [MapNode]) throws -> (heads: [AuditLink], warnings: [String]) {
        var (heads, warnings): ([AuditLink], [String]) = ([], [])
        for (node, result) in zip(nodes, try calls.ask(all: nodes, AuditService.flushCall, Nothing())) {
            var failure: String?
            switch result {
            case .success(let flushed):
                if let head = flushed.head { heads.append(head) }
                failure = flushed.failure
            case .failure(let error): failure = Finding.reason(error)
            }
            if let failure { warnings.append("The newest records of \(node.name) may be missing: \(failure).") }
        }
        return (heads, warnings)
    }
}
