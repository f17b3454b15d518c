import JSON
import PlatformKit
import ServiceAPI

/// `ringfort server list` and `show`.
package struct ServerReports {
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// A row for each server.
    package func list() throws -> CommandResult {
        let scope = session.scope
        let servers = try session.allServers(in: scope)
        let hardware = try session.hardware(of: servers.map(\.id))
        let rows = servers.map { server -> [String] in
            let addresses = [server.addresses(.floating).first ?? "-", server.addresses(.fixed).first ?? "-"]
            let disk = hardware[server.id]?.rootDisk.map { "\($0.size) GiB" } ?? "-"
            let sizes = [String(server.flavor.vcpus), ServerSize.text(mebibytes: server.flavor.ram), disk]
            return [server.name, Self.status(of: server)] + addresses + sizes + [server.id.text]
        }
        let headings = ["NAME", "STATUS", "FLOATING IP", "FIXED IP", "CPUS", "MEMORY", "DISK", "ID"]
        let documents = servers.map { $0.document(with: hardware[$0.id]) }
        let table = try session.table([headings] + rows, ownedBy: servers.map(\.projectID), in: scope)
        return CommandResult(["servers": .array(documents)], table: table, notes: [])
    }

    /// One server, with its volumes and CDs.
    package func show(_ name: String) throws -> CommandResult {
        let server = try session.server(name)
        let drives = try session.drives(of: server)
        let encryption = try session.ifFound {
            try session.get(Received<ServerEncryptionView>.self, .compute, "/servers/\(server.id)/os-encryption")
        }
        let hardware = try session.hardware(of: [server.id])[server.id]
        // The rest is shown also while the networking service is down.
        let ports = try? ServerFirewall(of: server, session, log: ProgressLog()).openPorts()
        let networks = server.basics.addresses.entries
        var facts: [(String, String?)] = [
            ("Name", server.name), ("ID", server.id.text), ("Status", Self.status(of: server)),
            ("Fault", server.fault?.message), ("Floating IP", server.addresses(.floating).joined(separator: ", ")),
        ]
        for network in networks {
            for address in network.value where address.kind == .fixed {
                facts.append(("Fixed IP", "\(address.address) on \(network.name), MAC \(address.macAddress)"))
            }
        }
        facts += [
            ("Open ports", ports.map { $0.isEmpty ? "none" : $0.joined(separator: ", ") }),
            ("Flavor", server.flavor.originalName), ("CPUs", String(server.flavor.vcpus)),
            ("Memory", ServerSize.text(mebibytes: server.flavor.ram)), ("Firmware", hardware.map(Self.firmware)),
        ]
        facts += [
            ("Image", try server.imageID.map { try session.imageIfVisible($0.text)?.title ?? $0.text }),
            ("Key pair", server.keyName), ("Tags", server.tags.joined(separator: ", ")),
            ("Project", server.projectID == session.project ? nil : try session.projectName(server.projectID)),
            ("Host", server.host), ("Created", server.created.text(.secondsWithZone)),
            ("Encrypted", encryption.map { Self.summary(of: $0.view) }),
        ]
        facts += Self.facts(of: drives, hardware?.disks ?? [])
        let rows = facts.compactMap { label, value in value.flatMap { $0.isEmpty ? nil : [label, $0] } }
        let more = [
            JSONMember("drives", drives.stored), JSONMember("encryption", encryption?.document ?? .null),
            JSONMember("open_ports", ports.stored),
        ]
        return CommandResult(server.document(with: hardware).with(more), table: rows, notes: [])
    }

    /// The local disks, and then the volumes and CDs.
    private static func facts(of drives: [Drive], _ disks: [ServerHardwareView.Disk]) -> [(String, String?)] {
        var facts: [(String, String?)] = []
        for disk in disks where disk.volumeID == nil && disk.role != "cdrom" {
            facts.append(("Disk", "\(disk.role) (\(disk.size) GiB) at \(disk.device), on \(disk.bus)"))
        }
        for drive in drives {
            let bus = disks.first { $0.device == drive.device }.map { ", on \($0.bus)" } ?? ""
            facts.append((drive.kind == .volume ? "Volume" : "CD", drive.description + bus))
        }
        return facts
    }

    private static func firmware(of hardware: ServerHardwareView) -> String {
        let parts = [
            hardware.firmware.rawValue.uppercased(), hardware.secureBoot ? "Secure Boot" : nil,
            hardware.tpmVersion.map { "TPM \($0)" },
        ]
        return parts.compactMap { $0 }.joined(separator: ", ")
    }

    private static func summary(of encryption: ServerEncryptionView) -> String {
        let plain = encryption.disks.filter { !$0.encrypted }.map { $0.device.isEmpty ? $0.role : $0.device }
        return switch encryption.status {
        case .encrypted: "yes"
        case .partial: "all but \(plain.joined(separator: ", "))"
        case .unencrypted: "no"
        }
    }

    private static func status(of server: ServerView) -> String {
        (server.task?.rawValue ?? server.fault?.details).map { "\(server.status) (\($0))" } ?? server.status
    }
}
