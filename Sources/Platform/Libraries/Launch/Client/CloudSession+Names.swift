import PlatformKit
import ServiceAPI

/// What a shell can complete the names of.
package enum NamedResource: Sendable {
    case server, volume, flavor, network, image, catalogEntry
}

extension CloudSession {
    private static let maxNames = 1000

    /// The names of the first `maxNames` resources of a kind.
    package func names(of kind: NamedResource) throws -> [String] {
        let page = PageQuery { $0.limit = Self.maxNames }
        return switch kind {
        case .server: try get([ServerSummary].self, .compute, "/servers", page).map(\.name)
        case .volume: try get([VolumeDataSummary<VolumeView>].self, .volume, "/volumes", page).compactMap(\.name)
        case .flavor: try get([FlavorView].self, .compute, "/flavors", page).map(\.name)
        case .network: try all(NetworkView.self, limit: Self.maxNames).map(\.name)
        case .image:
            try (list(.image, Self.target("/v2/images", page.parameters), "images") as [Named]).compactMap(\.name)
        case .catalogEntry: try CatalogClient(self).entries().map(\.name)
        }
    }
}
