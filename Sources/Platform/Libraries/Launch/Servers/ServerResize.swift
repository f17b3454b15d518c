import JSON
import PlatformKit
import ServiceAPI

/// `ringfort server resize`. The resize is confirmed only once the server has its new size.
package struct ServerResize {
    private let session: CloudSession
    private let log: ProgressLog
    private let server: ServerView
    private var flavors: FlavorChoice { FlavorChoice(session: session, log: log) }

    package init(of server: String, _ session: CloudSession, log: ProgressLog) throws {
        self.session = session
        self.log = log
        self.server = try session.server(server)
    }

    /// Keeps the disks and extra specs. Calls `confirm` if only a larger flavor fits.
    package func resize(to size: ServerSize, confirm: (String) throws -> Void) throws -> CommandResult {
        try requireSettled()
        let present = server.hardware
        var wanted = size.applied(to: present)
        guard wanted != present else { return try result() }
        // A flavor's disk means nothing to a server that boots from a volume.
        if server.bootsFromVolume { wanted.disk = 0 }
        let flavor = try flavors.flavor(with: wanted)
        guard flavor.hardware != present else {
            throw LaunchError(
                "\(server.name) already has the nearest flavor; its disk cannot shrink to a smaller one's")
        }
        if server.bootsFromVolume { wanted.disk = flavor.disk }
        if flavor.hardware != wanted { try confirm(Self.question(about: flavor.name)) }
        return try resize(to: flavor)
    }

    /// Resizes to the flavor with this name or id.
    package func resize(toFlavor name: String, confirm: (String) throws -> Void) throws -> CommandResult {
        try requireSettled()
        let flavor = try flavors.flavor(named: name)
        let isPresent = flavor.name == server.flavor.originalName && flavor.hardware == server.hardware
        if !server.bootsFromVolume, flavor.disk > server.hardware.disk {
            try confirm(Self.question(about: flavor.name))
        }
        return try isPresent ? result() : resize(to: flavor)
    }

    private static func question(about flavor: String) -> String {
        "A disk that grows cannot shrink again. Resize to \(flavor)?"
    }

    /// Confirms or reverts a resize that waits in `VERIFY_RESIZE`.
    package func finish(keeping: Bool) throws -> CommandResult {
        try session.awaitAction(
            on: server.id, id: session.begin(keeping ? .confirmResize : .revertResize, on: server.id))
        return try result()
    }

    private func requireSettled() throws {
        guard server.state != .resized else {
            throw LaunchError("an earlier resize of \(server.name) is unfinished; pass only --confirm or --revert")
        }
        guard [.active, .stopped].contains(server.state), !server.isBusy else {
            throw LaunchError("\(server.name) cannot be resized while it is \(server.task?.rawValue ?? server.status)")
        }
    }

    private func resize(to flavor: FlavorView) throws -> CommandResult {
        log.step("Resizing \(server.name)")
        try session.perform(ResizeServerRequest(flavor: flavor.id), on: server.id)
        return try finish(keeping: true)
    }

    private func result() throws -> CommandResult {
        let now = try session.server(id: server.id)
        let hardware = try session.hardware(of: [now.id])[now.id]
        var sizes = now.hardware
        if let disk = hardware?.rootDisk { sizes.disk = disk.size }
        return CommandResult(now.document(with: hardware), "\(now.name) has \(ServerSize(of: sizes)).")
    }
}
