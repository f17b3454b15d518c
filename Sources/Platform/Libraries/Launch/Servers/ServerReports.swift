import JSON
import PlatformKit
import ServiceAPI

/// `ringfort server list` and `show`.
package struct ServerReports {
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// A row for each of the project's servers.
    package func list() throws -> CommandResult {
        let servers = try session.allServers()
        let rows = servers.map { server -> [String] in
            [
                server.name, Self.status(of: server), server.allAddresses.first ?? "-", String(server.flavor.vcpus),
                ServerSize.text(mebibytes: server.flavor.ram), server.id.text,
            ]
        }
        return CommandResult(
            ["servers": .array(servers.map(\.document))],
            table: [["NAME", "STATUS", "ADDRESS", "CPUS", "MEMORY", "ID"]] + rows, notes: [])
    }

    /// One server, with its volumes and CDs.
    package func show(_ name: String) throws -> CommandResult {
        let server = try session.server(name)
        let drives = try session.drives(of: server)
        var facts: [(String, String?)] = [
            ("Name", server.name), ("ID", server.id.text), ("Status", Self.status(of: server)),
            ("Fault", server.fault?.message), ("Addresses", server.allAddresses.joined(separator: ", ")),
            ("Flavor", "\(server.flavor.originalName): \(ServerSize(of: server.hardware))"),
            ("Image", try server.imageID.map { try session.imageIfVisible($0.text)?.title ?? $0.text }),
            ("Key pair", server.keyName), ("Tags", server.tags.joined(separator: ", ")),
            ("Host", server.host), ("Created", server.created.text(.secondsWithZone)),
        ]
        facts += drives.map { ($0.kind == .volume ? "Volume" : "CD", $0.description) }
        let rows = facts.compactMap { label, value in value.flatMap { $0.isEmpty ? nil : [label, $0] } }
        return CommandResult(server.document.with([JSONMember("drives", drives.stored)]), table: rows, notes: [])
    }

    private static func status(of server: ServerView) -> String {
        server.task.map { "\(server.status) (\($0.rawValue))" } ?? server.status
    }
}
