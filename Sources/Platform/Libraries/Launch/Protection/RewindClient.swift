import Daemon
import JSON
import PlatformKit
import ServiceAPI

/// The commands that rewind servers and volumes. Each returns when its work is done.
package struct RewindClient {
    private let session: CloudSession

    package init(_ session: CloudSession) { self.session = session }

    /// Shows a server's window, after setting it if `seconds` is given.
    package func window(ofServer server: String, setTo seconds: Int?) throws -> CommandResult {
        let path = "/servers/\(try session.serverID(server))/os-rewind-window"
        guard let seconds else { return try describe(session.send(.compute, "GET", path), of: server) }
        return try describe(
            session.send(.compute, "PUT", path, ["rewind_window": ["seconds": seconds.stored]]), of: server)
    }

    package func window(ofVolume volume: String) throws -> CommandResult {
        try describe(session.send(.volume, "GET", "/volumes/\(session.volumeID(volume))/os-rewind-window"), of: volume)
    }

    package func rewind(server: String, to time: String, disks: [String]) throws -> CommandResult {
        let time = Self.absolute(time)
        return try rollBack(session.serverID(server), to: JSONMember("time", time.stored), named: time, disks: disks)
    }

    package func rewind(volume: String, to time: String, name: String) throws -> CommandResult {
        let fields: JSONValue = ["time": Self.absolute(time).stored, "name": name.stored]
        return try session.awaitVolume(
            session.send(.volume, "POST", "/volumes/\(session.volumeID(volume))/os-rewind", ["rewind": fields]))
    }

    func rollBack(_ server: String, to source: JSONMember, named name: String, disks: [String]) throws -> CommandResult
    {
        let fields = JSONValue.object([source, JSONMember("devices", disks.isEmpty ? .null : disks.stored)])
        let response = try session.send(.compute, "POST", "/servers/\(server)/os-rollback", ["rollback": fields])
        let present: RestorePointClient.Point = try response.decoded("snapshot")
        ProgressLog().step(
            "Taking \(present.serverName) back to \(name). If it is running, it shuts down and boots again.")
        try session.awaitAction(on: server, response)
        return CommandResult(
            ["server_id": server.stored, "snapshot": ["id": present.id.stored, "name": present.name.stored]],
            "\(present.serverName) is back at \(name). The snapshot \(present.name) has its state until now.")
    }

    /// Turns `10m ago` into a time. The service checks everything else.
    private static func absolute(_ time: String) -> String {
        guard time.hasSuffix(" ago"), let seconds = Quantities.wholeSeconds(String(time.dropLast(4))) else {
            return time
        }
        return Moment.text(WallClock.system.seconds - seconds)
    }

    private func describe(_ response: JSONValue, of name: String) throws -> CommandResult {
        let window: RewindWindow = try response.decoded("rewind_window")
        guard let earliest = window.earliest else {
            return CommandResult(window.stored, "\(name) has no rewind window.")
        }
        let length = [(86_400, "d"), (3600, "h"), (60, "m")].first { window.seconds % $0.0 == 0 } ?? (1, "s")
        return CommandResult(
            window.stored,
            "\(name) can be rewound to any time since \(earliest). Its window is \(window.seconds / length.0)\(length.1), "
                + "and its history takes \(window.bytes >> 20) MiB.")
    }
}
