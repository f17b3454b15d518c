import ClusterCommands
import ClusterMap
import JSON
import PlatformKit

/// What `token create`, `node maintenance` and `device replace` do.
extension StoreAdministration {
    private static let tokenSeconds = 3600

    @Sendable func invite(_ call: Call) throws -> Reply {
        // A join token is worth all secrets of the cluster, which no delegation includes.
        guard call.caller?.program == nil, call.caller?.trust == nil else {
            throw Fault(403, "A join token cannot be created with an application credential or a trust.")
        }
        guard let role = NodeRole(rawValue: call.body["role"]?.string ?? ""), call.body.members?.count == 1 else {
            throw Fault.invalid("Send 'role': all, storage or proxy.")
        }
        let invitation = try Invitation(
            from: context.directory, role: role, seconds: Self.tokenSeconds,
            hostOptions: ServiceRegistry.hostRole.joinOptions(in: context.directory))
        var reply = Reply(201, invitation.json)
        reply.headers.append(("Cache-Control", "no-store"))
        return reply
    }

    @Sendable func setMaintenance(_ call: Call) throws -> Reply {
        guard let isOn = call.body["enabled"]?.bool, call.body.members?.count == 1 else {
            throw Fault.invalid("Send 'enabled': true or false.")
        }
        return try ask { client, map in
            guard map.nodes.contains(where: { $0.name == call["node"] }) else {
                throw Fault.missing("node", call["node"])
            }
            return try Self.refusing { try client.setMaintenance(of: call["node"], isOn, in: map) }
        }
    }

    @Sendable func replaceDevice(_ call: Call) throws -> Reply {
        guard let path = call.body["path"]?.string, path.hasPrefix("/"), path.utf8.count <= 1024,
            call.body.members?.count == 1
        else { throw Fault.invalid("Send 'path': the absolute path of the new disk's directory.") }
        return try ask { client, map in
            guard map.devices.contains(where: { "\($0.id)" == call["id"] }) else {
                throw Fault.missing("device", call["id"])
            }
            return try Self.refusing { try client.replaceDevice(call["id"], with: path) }
        }
    }

    private static func refusing(_ change: () throws -> ChangeResult) throws -> Reply {
        do { return Reply(202, try change().json) } catch let error as CommandError {
            throw Fault.conflict("The change was not made: \(error).")
        }
    }
}
