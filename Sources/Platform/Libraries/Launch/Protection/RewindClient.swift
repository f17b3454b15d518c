import Daemon
import JSON
import PlatformKit
import ServiceAPI

/// The commands that rewind servers and volumes. Each returns when its work is done.
package struct RewindClient {
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// Shows a server's window, after setting it if `seconds` is given.
    /// Calls `confirm` before it shortens the window.
    package func window(ofServer server: String, setTo seconds: Int?, confirm: (String) throws -> Void) throws
        -> CommandResult
    {
        let path = "/servers/\(try session.serverID(server))/os-rewind-window"
        let present = try session.get(RewindWindow.self, .compute, path)
        guard let seconds else { return try describe(present, of: server) }
        if seconds < present.seconds { try confirm("Drop the history of \(server) that is outside the new window?") }
        return try describe(
            session.submit(.compute, "PUT", path, RewindWindowRequest { $0.seconds = seconds }).view(), of: server)
    }

    package func window(ofVolume volume: String) throws -> CommandResult {
        try describe(
            session.get(RewindWindow.self, .volume, "/volumes/\(session.volumeID(volume))/os-rewind-window"), of: volume
        )
    }

    package func rewind(server: String, to time: String, disks: [String]) throws -> CommandResult {
        let time = Self.absolute(time)
        return try rollBack(session.serverID(server), to: RollbackRequest { $0.time = time }, named: time, disks: disks)
    }

    package func rewind(volume: String, to time: String, name: String) throws -> CommandResult {
        var request = RewindVolumeRequest()
        request.time = Self.absolute(time)
        request.name = name
        let response = try session.submit(.volume, "POST", "/volumes/\(session.volumeID(volume))/os-rewind", request)
        return try session.awaitVolume(response.view(VolumeView.self).id)
    }

    func rollBack(_ server: ServerID, to source: RollbackRequest, named name: String, disks: [String]) throws
        -> CommandResult
    {
        var request = source
        request.devices = disks.isEmpty ? nil : disks
        let response = try session.submit(.compute, "POST", "/servers/\(server)/os-rollback", request)
        let present = try response.view(ServerPointView.self, in: RestorePointKind.snapshot.serverEnvelope)
        ProgressLog().step(
            "Taking \(present.serverName) back to \(name). If it is running, it shuts down and boots again.")
        try session.awaitAction(on: server, response)
        let skipped = try response.view(StartedServerPointView.self).skippedDevices ?? []
        let notes = skipped.map {
            "\n\($0) was not rewound, because it was last attached after that time. To include it, name it with --disk."
        }
        return CommandResult(
            [
                "server_id": server.stored, "snapshot": ["id": present.id.stored, "name": present.name.stored],
                "skipped_devices": .array(skipped.map { .string($0) }),
            ],
            "\(present.serverName) is back at \(name). The snapshot \(present.name) has its state until now."
                + notes.joined())
    }

    /// Turns `10m ago` into a time. The service checks everything else.
    static func absolute(_ time: String) -> String {
        guard time.hasSuffix(" ago"), let seconds = Quantities.wholeSeconds(String(time.dropLast(4))) else {
            return time
        }
        return Moment.text(WallClock.system.seconds - seconds)
    }

    private func describe(_ window: RewindWindow, of name: String) throws -> CommandResult {
        guard let earliest = window.earliest?.text(.secondsWithZone) else {
            return CommandResult(window.stored, "\(name) has no rewind window.")
        }
        let length = [(86_400, "d"), (3600, "h"), (60, "m")].first { window.seconds % $0.0 == 0 } ?? (1, "s")
        return CommandResult(
            window.stored,
            "\(name) can be rewound to any time since \(earliest). Its window is \(window.seconds / length.0)\(length.1), "
                + "and its history takes \(window.bytes >> 20) MiB.")
    }
}
