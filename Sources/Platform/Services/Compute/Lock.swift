import ServiceAPI

/// What a write locks, so that on PostgreSQL it holds up only those that touch the same rows. Locks are taken in the order
/// of these cases. Rare writes, such as those of flavors, quota classes and aggregates, lock the whole service instead.
enum Lock {
    /// A server with its actions, migrations and operations.
    case server(ServerID)
    /// What counts against a project's quota, its schedules, and which of its servers has a volume or a port.
    case project(String)
    /// A host's heartbeat, and the votes against it.
    case host(String)
    /// The hosts of a server group's members.
    case group(ServerGroupID)
    /// A user's key pairs.
    case user(String)

    var name: String {
        switch self {
        case .host(let name): "host \(name)"
        case .server(let id): "server \(id)"
        case .project(let id): "project \(id)"
        case .group(let id): "group \(id)"
        case .user(let id): "user \(id)"
        }
    }
}
