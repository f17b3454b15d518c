import Daemon
import JSON
import PlatformKit
import ServiceAPI

/// A resource that users refer to by its name or its id.
struct Named: Decodable {
    let id: String
    let name: String?
}

/// Finds what the user has named, and waits for long work.
extension CloudSession {
    private static let maxWait = Duration.seconds(7 * 86_400)
    /// The work goes on while a node restarts, so the command does too.
    private static let maxOutage = Duration.seconds(300)

    /// The ids of the projects with this name, in all domains. Needs an administrator.
    package func projectIDs(named name: String) throws -> [String] {
        try (list(.identity, "/projects", "projects", where: ["name": name]) as [Named]).map(\.id)
    }

    /// The id of the only one among `all` with this id or name.
    static func choose(_ wanted: String, among all: [Named], _ kind: String) throws -> String {
        let found = all.first { $0.id == wanted }.map { [$0] } ?? all.filter { $0.name == wanted }
        guard let first = found.first else { throw LaunchError("there is no \(kind) \(wanted)") }
        guard found.count == 1 else {
            throw LaunchError(
                "several \(kind)s are named \(wanted); use an id: \(found.map(\.id).joined(separator: ", "))")
        }
        return first.id
    }

    func servers(named name: String) throws -> [Named] {
        let listed: [Named] = try list(
            .compute, "/servers", "servers", where: ["name": LaunchCompute.pattern(for: name)])
        return listed.filter { $0.name == name }
    }

    func serverID(_ server: String) throws -> String {
        try UUIDText.isOne(server) ? server.lowercased() : Self.choose(server, among: servers(named: server), "server")
    }

    func volumeID(_ volume: String) throws -> String {
        guard !UUIDText.isOne(volume) else { return volume.lowercased() }
        return try Self.choose(volume, among: list(.volume, "/volumes", "volumes", where: ["name": volume]), "volume")
    }

    /// `nil` if the response is 404.
    func ifFound<Value>(_ fetch: () throws -> Value) throws -> Value? {
        do { return try fetch() } catch let refusal as Refusal where refusal.status == 404 { return nil }
    }

    /// Calls `check` until it returns a value.
    func wait<Value>(_ check: () throws -> Value?) throws -> Value {
        var lastResponse = ContinuousClock.now
        let value = try waitFor(until: .now + Self.maxWait) { () throws -> Value? in
            do {
                let value = try check()
                lastResponse = .now
                return value
            } catch {
                let isOutage = (error as? LaunchError)?.isTemporary ?? ((error as? Refusal)?.status == 503)
                guard isOutage, .now - lastResponse < Self.maxOutage else { throw error }
                return nil
            }
        }
        guard let value else { throw LaunchError("the work has not ended after a week") }
        return value
    }

    /// Waits for the action on a server that a response names, and throws if it fails.
    func awaitAction(on server: String, _ response: JSONValue) throws {
        try awaitAction(on: server, id: response.decoded("request_id"))
    }

    func awaitAction(on server: String, id: String) throws {
        struct Event: Decodable { let result: String? }
        struct Action: Decodable {
            let message: String?
            let events: [Event]
        }
        let path = "/servers/\(server)/os-instance-actions/\(id)"
        let action = try wait { () -> Action? in
            let action: Action = try send(.compute, "GET", path).decoded("instanceAction")
            return action.events.first?.result == nil ? nil : action
        }
        if let problem = action.message { throw LaunchError(problem) }
    }

    /// Waits for the new volume in a response, and throws if its creation fails.
    func awaitVolume(_ response: JSONValue) throws -> CommandResult {
        struct Message: Decodable { let userMessage: String }
        let id = (try response.decoded("volume") as Identified).id
        let (volume, document) = try wait { () -> (VolumeView, JSONValue)? in
            let document: JSONValue = try send(.volume, "GET", "/volumes/\(id)").decoded("volume")
            let volume: VolumeView = try document.decoded()
            return volume.condition == .busy ? nil : (volume, document)
        }
        guard volume.condition == .failed else {
            return CommandResult(document, "Created volume \(volume.name ?? "") (\(id)).")
        }
        let messages: [Message] = try list(.volume, "/messages", "messages", where: ["resource_uuid": id])
        try send(.volume, "DELETE", "/volumes/\(id)")
        throw LaunchError(messages.first?.userMessage ?? "the volume could not be created")
    }
}
