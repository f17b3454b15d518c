package import Access
package import ClusterMap
import Daemon
package import Diagnostics
package import LocalNode
package import Monitoring
import Proxy
import S3Protocol
import StorageWire

/// Finds the buckets and users whose policies do not bind the Swift API, in a cluster that has not turned that on.
package struct PolicyGaps {
    private let map: ClusterMap
    private let client: ClusterClient

    /// Of buckets, and of users, in one finding.
    private static let maxNames = 1000

    package init(map: ClusterMap, client: ClusterClient) {
        self.map = map
        self.client = client
    }

    /// - Parameter data: the data directory, for the suggested command.
    package func findings(nodes: [NodeView], users: UserFile?, data: String) throws -> [Finding] {
        guard (try? ProxySettings(map.settings, proxies: 1))?.swiftEnforcesPolicies != true else { return [] }
        let (buckets, isComplete) = try BucketSearch(map: map, client: client).find(
            on: nodes, where: \.hasPolicyRestrictions)
        let restricted = (users?.list ?? []).filter { user in
            (users?.policies(of: user) ?? []).contains { (try? UserPolicy(stored: $0.document))?.hasDenials ?? true }
        }
        let sentences = [
            Self.list(
                "The Deny statements or BlockPublicAcls of these buckets", buckets.map(BucketSearch.path).sorted()),
            Self.list(
                "The Deny statements of these users",
                restricted.map { String(decoding: $0.qualifiedName, as: UTF8.self) }),
            isComplete ? nil : "Not all buckets could be checked for Deny statements that the Swift API ignores.",
        ].compactMap { $0 }
        guard !sentences.isEmpty else { return [] }
        let command =
            "ringfort settings set --data \(Quoting.shell(data)) \(Setting.swiftEnforcesPolicies.rawValue) yes"
        return [
            .note(
                "swift-ignores-policies", sentences.joined(separator: " "),
                fix: "When all nodes are upgraded and no Swift client depends on this access, run `\(command)`.")
        ]
    }

    private static func list(_ subject: String, _ names: [String]) -> String? {
        guard !names.isEmpty else { return nil }
        let more = names.count > maxNames ? " and \(names.count - maxNames) more" : ""
        return "\(subject) do not bind the Swift API: \(names.prefix(maxNames).joined(separator: ", "))\(more)."
    }
}
