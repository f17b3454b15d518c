import JSON
import PlatformKit

extension CloudSession {
    /// Returns once the disk has this many GiB.
    package func growRootDisk(of server: String, to size: Int) throws -> CommandResult {
        let id = try serverID(server)
        try awaitAction(
            on: id, send(.compute, "PUT", "/servers/\(id)/os-root-disk", ["root_disk": ["size": size.stored]]))
        return CommandResult(
            ["id": id.stored, "size": size.stored],
            "The root disk of \(server) has \(size) GiB. Grow its partition and file system in the guest.")
    }
}
