/// The hidden projects that own the servers, volumes and ports of database instances. Nobody can sign in to them.
///
/// There is one for each owner, so that owners share neither backup chunks nor their turns in other services.
package enum DatabaseProject {
    package static let prefix = "databases-"
    /// Of the ports that hold the addresses of primaries.
    package static let endpointName = "database-endpoint"

    /// The hidden project of an owner.
    package static func of(_ owner: String) -> String { prefix + owner }

    /// The owner of a hidden project; `nil` for any other project.
    package static func owner(of project: String) -> String? {
        project.hasPrefix(prefix) ? String(project.dropFirst(prefix.count)) : nil
    }
}
