import JSON
import PlatformKit
import ServiceAPI

extension CloudSession {
    /// Returns once the disk has this many GiB.
    package func growRootDisk(of server: String, to size: Int) throws -> CommandResult {
        let id = try serverID(server)
        let response = try submit(.compute, "PUT", "/servers/\(id)/os-root-disk", RootDiskRequest { $0.size = size })
        try awaitAction(on: id, response)
        return CommandResult(
            ["id": id.stored, "size": size.stored],
            "The root disk of \(server) has \(size) GiB. Grow its partition and file system in the guest.")
    }
}
