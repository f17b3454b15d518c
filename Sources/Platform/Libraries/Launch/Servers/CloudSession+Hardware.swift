import JSON
import PlatformKit
import ServiceAPI

extension CloudSession {
    /// The firmware and real disks of servers. Empty for other clouds, which lack the route.
    func hardware(of servers: [ServerID]) throws -> [ServerID: ServerHardwareView] {
        var found: [ServerID: ServerHardwareView] = [:]
        for start in stride(from: 0, to: servers.count, by: ServerHardwareQuery.maxServers) {
            var query = ServerHardwareQuery()
            query.serverID = Array(servers[start...].prefix(ServerHardwareQuery.maxServers))
            let page = try ifFound { try get([ServerHardwareView].self, .compute, "/os-server-hardware", query) }
            guard let page else { break }
            for view in page { found[view.serverID] = view }
        }
        return found
    }

    /// The address of a server's screen, which a browser opens without signing in. It is valid for ten minutes.
    func screenURL(of server: ServerID) throws -> String {
        var request = RemoteConsoleRequest()
        request.kind = "vnc"
        request.type = "novnc"
        return try submit(.compute, "POST", "/servers/\(server)/remote-consoles", request).view(RemoteConsoleView.self)
            .url
    }

    /// `ringfort server console --screen`
    package func screen(of server: String) throws -> CommandResult {
        let id = try serverID(server)
        let url = try screenURL(of: id)
        return CommandResult(["id": id.stored, "screen": url.stored], url)
    }
}

extension ServerView {
    /// `document`, with what the flavor does not tell.
    func document(with hardware: ServerHardwareView?) -> JSONValue {
        let disks = (hardware?.disks ?? []).map { disk -> JSONValue in
            [
                "role": disk.role.stored, "device": disk.device.stored, "bus": disk.bus.stored,
                "size_gib": disk.size.stored, "volume_id": disk.volumeID.stored,
            ]
        }
        let size: Int? = hardware?.rootDisk?.size
        return document.with([
            JSONMember("disk_gib", size.stored), JSONMember("firmware", JSONValue(hardware?.firmware.rawValue)),
            JSONMember("disks", .array(disks)),
        ])
    }
}

extension ServerHardwareRequest {
    /// What the user has chosen, by which a repeated launch recognizes its server.
    var summary: String? {
        let parts = [firmware?.rawValue, diskBus?.rawValue, macAddress].compactMap { $0 }
        return parts.isEmpty ? nil : parts.joined(separator: " ")
    }
}
