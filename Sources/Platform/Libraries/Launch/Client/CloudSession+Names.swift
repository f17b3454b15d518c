/// What a shell can complete the names of.
package enum NamedResource: Sendable {
    case server, volume, flavor, network, image, catalogEntry
}

extension CloudSession {
    private static let maxNames = 1000

    /// The names of the first `maxNames` resources of a kind.
    package func names(of kind: NamedResource) throws -> [String] {
        func names(_ service: Service, _ prefix: String, _ key: String) throws -> [String] {
            let listed: [Named] = try list(service, "\(prefix)/\(key)", key, where: ["limit": String(Self.maxNames)])
            return listed.compactMap(\.name)
        }
        return switch kind {
        case .server: try names(.compute, "", "servers")
        case .volume: try names(.volume, "", "volumes")
        case .flavor: try names(.compute, "", "flavors")
        case .network: try names(.network, "/v2.0", "networks")
        case .image: try names(.image, "/v2", "images")
        case .catalogEntry: try CatalogClient(self).entries().map(\.name)
        }
    }
}
