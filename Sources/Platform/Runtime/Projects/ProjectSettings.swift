import Access
import ClusterMap
package import Membership
import NIOCore
import PlatformKit
import Proxy

/// What the cluster's settings say about projects: their rate limits, and the names of their service accounts.
package struct ProjectSettings: Sendable {
    private let values: @Sendable () -> [String: String]
    private let change: @Sendable ([String: String]) throws -> Void

    /// - Parameter change: blocks. An empty value removes a setting.
    package init(
        values: @escaping @Sendable () -> [String: String],
        change: @escaping @Sendable ([String: String]) throws -> Void
    ) {
        self.values = values
        self.change = change
    }

    /// The account in which services keep a project's data; `nil` if the cluster has no such accounts.
    func serviceAccount(of project: String) -> [UInt8]? {
        guard let prefix = values()[Setting.servicePrefix.rawValue], !prefix.isEmpty else { return nil }
        return Array("\(prefix)_\(project)".utf8)
    }

    /// All limits of a project are one resource, so that they take one change of the map.
    var limits: ProjectHoldings.Kind {
        @Sendable func names(_ project: String) throws -> [String] {
            try TrafficRules(values())?.settings(ofAccount: project) ?? []
        }
        @Sendable func list(_ project: String) throws -> [ProjectResource] {
            var resource = ProjectResource(kind: "settings", id: "rate limits")
            resource.isSetting = true
            return try names(project).isEmpty ? [] : [resource]
        }
        return ProjectHoldings.Kind("settings", .last, list: list, owners: { [] }) { _, purge in
            let removals = Dictionary(uniqueKeysWithValues: try names(purge.project).map { ($0, "") })
            guard !removals.isEmpty else { return }
            do { try change(removals) } catch {
                throw Fault(500, "The rate limits cannot be removed.", detail: "\(error)")
            }
        }
    }
}

extension ProjectSettings {
    /// Those of a running node.
    package init(_ service: MapService) {
        self.init {
            service.map?.settings ?? [:]
        } change: { values in
            let done = service.eventLoop.makePromise(of: Void.self)
            service.propose(.changeSettings(values)) { result in done.completeWith(result.map { _ in () }) }
            try done.futureResult.wait()
        }
    }
}
