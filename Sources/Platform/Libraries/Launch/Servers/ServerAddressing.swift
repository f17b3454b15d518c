import Addressing
import JSON
import PlatformKit
import ServiceAPI

/// `ringfort server address`, and the floating IP of a restored or cloned server.
package struct ServerAddressing {
    /// The metadata with the floating IP that a command last gave the server. Snapshots and backups carry it along.
    private static let addressKey = "ringfort_address"
    /// Its value once the user has taken the address away.
    private static let noAddress = "none"

    private let session: CloudSession
    private let log: ProgressLog
    private let server: ServerView
    private var networking: LaunchNetwork { LaunchNetwork(session: session, log: log, owner: server.projectID) }

    package init(of server: String, _ session: CloudSession, log: ProgressLog) throws {
        self.init(of: try session.server(server), session, log: log)
    }

    init(of server: ServerView, _ session: CloudSession, log: ProgressLog) {
        self.session = session
        self.log = log
        self.server = server
    }

    /// - Parameter wanted: a free floating IP of the project. Without one, the server keeps its own or gets any.
    package func attach(_ wanted: String?) throws -> CommandResult {
        let present = try floatingIPs().map(\.address.description)
        if let wanted, !present.contains(wanted) {
            guard present.isEmpty else { throw LaunchError("\(server.name) has \(present[0]); detach that first") }
            try take(wanted)
        }
        guard let address = try wanted ?? ensureFloatingIP() else {
            throw LaunchError("\(server.name) is on no network with a router to an external network")
        }
        remember(address)
        return CommandResult(
            ["id": server.id.stored, "name": server.name.stored, "address": address.stored],
            "\(server.name) has the floating IP \(address).")
    }

    /// - Parameter releasing: gives the addresses back to their network. Otherwise the project keeps them.
    package func detach(releasing: Bool) throws -> CommandResult {
        let present = try floatingIPs()
        remember(Self.noAddress)
        for address in present {
            if releasing {
                try session.delete(FloatingIPView.self, address.id)
            } else {
                let body: JSONValue = ["floatingip": ["port_id": .null]]
                try session.send(.network, "PUT", "/v2.0/floatingips/\(address.id)", body)
            }
        }
        let addresses = present.map(\.address.description)
        let kept = addresses.isEmpty || releasing ? "" : " The project keeps \(addresses.joined(separator: ", "))."
        return CommandResult(
            ["id": server.id.stored, "name": server.name.stored, "detached": addresses.stored],
            "\(server.name) has no floating IP.\(kept)")
    }

    /// The server's floating IP, which it gets if it has none: its last one, if that is free.
    ///
    /// - Returns: `nil` on a network without a router.
    func ensureFloatingIP() throws -> String? {
        let address = try networking.floatingAddress(of: server.id, preferring: server.metadata[Self.addressKey])
        if let address { remember(address) }
        return address
    }

    /// Gives a new server a floating IP if its original had one that has not come back, and says what else reaching it takes.
    ///
    /// The server exists by now, so a failure is only a warning.
    func follow(_ original: ServerID) -> String? {
        let isLaunched = server.metadata[LaunchServer.imageKey] != nil
        var address: String?
        do {
            let old = try original == server.id ? nil : session.ifFound { try session.server(id: original) }
            let recorded = server.metadata[Self.addressKey].map { $0 != Self.noAddress } ?? isLaunched
            if let own = try floatingIPs().first {
                address = own.address.description
            } else if old.map({ !$0.addresses(.floating).isEmpty }) ?? recorded {
                address = try ensureFloatingIP()
            } else if !server.addresses(.fixed).isEmpty {
                log.step("It has no floating IP. To give it one: ringfort server address attach \(server.id)")
            }
            if address != nil, try ServerFirewall(of: server, session, log: log).openPorts().isEmpty {
                log.step("It has no open port. To admit SSH: ringfort server open \(server.id) 22")
            }
        } catch {
            log.step("Warning: \(error). To give it a floating IP: ringfort server address attach \(server.id)")
        }
        return address
    }

    private func floatingIPs() throws -> [FloatingIPView] {
        try networking.ports(of: server.id).flatMap { port in
            try session.all(FloatingIPView.self) { $0.portID = port.id }
        }
    }

    private func take(_ wanted: String) throws {
        let all = try session.all(FloatingIPView.self) { $0.projectID = server.projectID }
        guard let address = all.first(where: { $0.address.description == wanted }) else {
            let free = all.filter { $0.portID == nil }.map(\.address.description).joined(separator: ", ")
            throw LaunchError("the project has no floating IP \(wanted)" + (free.isEmpty ? "" : "; free are \(free)"))
        }
        guard address.portID == nil else { throw LaunchError("\(wanted) is in use; detach it from its server first") }
        guard let port = try networking.routedPort(of: server.id)?.id else {
            throw LaunchError("\(server.name) is on no network with a router to an external network")
        }
        try session.update(address.id, FloatingIPView { $0.portID = port }, revision: address.common.revisionNumber)
    }

    /// A locked or busy server refuses this, which must not undo the command's work.
    private func remember(_ value: String) {
        guard server.metadata[Self.addressKey] != value else { return }
        let body: JSONValue = ["metadata": .object([JSONMember(Self.addressKey, .string(value))])]
        _ = try? session.send(.compute, "POST", "/servers/\(server.id)/metadata", body)
    }
}
