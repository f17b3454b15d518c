import Daemon
import JSON
import Login
import PlatformKit
import ServiceAPI

/// Finds what the user has named, and waits for long work.
extension CloudSession {
    private static let maxWait = Duration.seconds(7 * 86_400)
    /// The work goes on while a node restarts, so the command does too.
    private static let maxOutage = Duration.seconds(300)

    func servers(named name: String, in scope: ProjectScope) throws -> [ServerView] {
        var query = LaunchCompute.query(for: name)
        query.look(in: scope)
        return try get([ServerView].self, .compute, "/servers/detail", query).filter { $0.name == name }
    }

    func serverID(_ server: String, in other: ProjectScope? = nil) throws -> ServerID {
        guard !UUIDText.isOne(server) else { return ServerID(server.lowercased()) }
        let found = try servers(named: server, in: other ?? scope)
        return try choose(server, among: found.map { ($0.id, $0.name, $0.projectID) }, "server")
    }

    func volumeID(_ volume: String, in other: ProjectScope? = nil) throws -> VolumeID {
        guard !UUIDText.isOne(volume) else { return VolumeID(volume.lowercased()) }
        let found = try volumes(named: volume, in: other ?? scope)
        return try choose(volume, among: found.map { ($0.id, $0.name, $0.projectID ?? project) }, "volume")
    }

    func volumes(named name: String, in scope: ProjectScope) throws -> [VolumeView] {
        var query = VolumeQuery { $0.name = [name] }
        query.look(in: scope)
        return try get([VolumeView].self, .volume, "/volumes/detail", query)
            .filter { $0.name == name && $0.projectID != VolumeClient.serverDiskProject }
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
    func awaitAction(on server: ServerID, _ response: Response) throws {
        try awaitAction(on: server, id: response.view(StartedActionView.self).requestID)
    }

    func awaitAction(on server: ServerID, id: String) throws {
        let path = "/servers/\(server)/os-instance-actions/\(id)"
        let action = try wait { () -> ServerActionView? in
            let action = try get(ServerActionView.self, .compute, path)
            return action.events?.first?.result == nil ? nil : action
        }
        if let problem = action.message { throw LaunchError(problem) }
    }

    /// Waits for a new volume, and throws if its creation fails.
    func awaitVolume(_ id: VolumeID) throws -> CommandResult {
        let volume = try wait { () -> Received<VolumeView>? in
            let volume = try get(Received<VolumeView>.self, .volume, "/volumes/\(id)")
            return volume.view.condition == .busy ? nil : volume
        }
        guard volume.view.condition == .failed else {
            let place = try mention(volume.view.projectID)
            return CommandResult(volume.document, "Created volume \(volume.view.name ?? "") (\(id))\(place).")
        }
        let query = VolumeMessageQuery { $0.resourceUUID = [id.text] }
        let messages = try get([VolumeMessageView].self, .volume, "/messages", query)
        try send(.volume, "DELETE", "/volumes/\(id)")
        throw LaunchError(messages.first?.userMessage ?? "the volume could not be created")
    }
}
