import JSON
package import PlatformKit
import ServiceAPI

/// The part of `ringfort cloud recover` that follows the rows: restores the volumes, and starts the servers.
///
/// It goes by what the APIs show, so it can be interrupted and repeated. What has been deleted meanwhile is done.
package struct RecoveryClient {
    /// How far a server or a volume has come.
    package struct Result: StoredValue {
        package enum State: String, StoredValue { case running, shelved, restored, deleted, failed }

        package let kind, id, name: String
        package let state: State
        /// Why it has failed, or what it has lost.
        package var detail: String?
    }

    private let session: CloudSession
    private let log: ProgressLog
    private let skipsDamaged: Bool

    package init(_ session: CloudSession, log: ProgressLog, skipsDamaged: Bool) {
        self.session = session
        self.log = log
        self.skipsDamaged = skipsDamaged
    }

    /// A time with a zone, or such as `2h ago`, in microseconds since 1970.
    package static func instant(_ text: String) throws -> Int64 { try Moment.instant(RewindClient.absolute(text)) }

    /// All volumes are restored at once, and each server starts as soon as it has its own.
    package func run(_ plan: RecoveryPlan) throws -> [Result] {
        log.step("Restoring \(plan.volumes.map(\.size).reduce(0, +)) GiB of disks")
        var volumes: [String: Result] = [:]
        for volume in plan.volumes {
            volumes[volume.id] = try refusal { try begin(volume) }.map { Result(volume, .failed, $0) }
        }
        /// `nil` while one is being restored.
        func results(of wanted: [RecoveryPlan.Volume]) throws -> [Result]? {
            for volume in wanted where volumes[volume.id] == nil {
                guard let result = try result(of: volume) else { return nil }
                volumes[volume.id] = result
                log.show("Restored \(volumes.count) of \(plan.volumes.count) volumes")
            }
            return wanted.compactMap { volumes[$0.id] }
        }
        let disks = Dictionary(grouping: plan.volumes, by: \.serverID)
        var servers: [String: (result: Result, action: String?)] = [:]
        let others = try session.wait { () -> [Result]? in
            for server in plan.servers where servers[server.id] == nil {
                servers[server.id] = try results(of: disks[server.id, default: []]).flatMap {
                    try start(server, on: $0)
                }
            }
            return try servers.count == plan.servers.count ? results(of: disks[nil, default: []]) : nil
        }
        defer { log.clear() }
        return try plan.servers.compactMap { server in
            guard let (result, action) = servers[server.id] else { return nil }
            let problem = try action.flatMap { id in
                try refusal { try session.awaitAction(on: ServerID(server.id), id: id) }
            }
            return problem.map { Result(server, .failed, $0) } ?? result
        } + others
    }

    /// The result holds if the action succeeds. `nil` while the server is busy, as with an earlier command's start.
    private func start(_ server: RecoveryPlan.Server, on disks: [Result]) throws -> (result: Result, action: String?)? {
        let id = ServerID(server.id)
        guard let view = try session.ifFound({ try session.server(id: id) }) else {
            return (Result(server, .deleted), nil)
        }
        guard !view.isBusy else { return nil }
        let details = disks.compactMap { disk in disk.detail.map { "volume \(disk.id): \($0)" } }
        let detail = details.isEmpty ? nil : details.joined(separator: "; ")
        guard !disks.contains(where: { $0.state == .failed }) else { return (Result(server, .failed, detail), nil) }
        guard try view.state == .shelved && server.wasRunning && !hasBeenShelvedHere(id) else {
            let state: Result.State = view.state == .shelved ? .shelved : view.state == .active ? .running : .restored
            return (Result(server, state, detail), nil)
        }
        log.step("Starting \(server.name)")
        var action: String?
        let problem = try refusal { action = try session.begin(.unshelve, on: id) }
        return (Result(server, problem == nil ? .running : .failed, problem ?? detail), action)
    }

    /// Why the cloud has refused or failed one resource. An outage ends the command.
    private func refusal(_ body: () throws -> Void) throws -> String? {
        do { try body() } catch let refusal as CloudSession.Refusal where refusal.status < 500 {
            return refusal.description
        } catch let error as LaunchError where !error.isTemporary { return "\(error)" }
        return nil
    }

    private func find(_ volume: RecoveryPlan.Volume) throws -> VolumeView? {
        try session.ifFound { try session.get(VolumeView.self, .volume, "/volumes/\(volume.id)") }
    }

    private func begin(_ volume: RecoveryPlan.Volume) throws {
        guard try find(volume)?.status == .error else { return }
        var request = RecoverVolumeRequest()
        request.backupID = volume.backupID
        request.skipDamaged = skipsDamaged
        try session.submit(.volume, "POST", "/volumes/\(volume.id)/os-recover", request)
    }

    /// `nil` while it is being restored.
    private func result(of volume: RecoveryPlan.Volume) throws -> Result? {
        guard let found = try find(volume), found.status != .deleting else { return Result(volume, .deleted) }
        guard found.status != .creating else { return nil }
        let hasFailed = found.status == .error
        guard hasFailed || found.metadata[BackupProperty.lostBytes] ?? "0" != "0" else {
            return Result(volume, .restored)
        }
        var query = VolumeMessageQuery { $0.resourceUUID = [volume.id] }
        query.list.allTenants = true
        let message = try session.get([VolumeMessageView].self, .volume, "/messages", query).first?.userMessage
        return Result(volume, hasFailed ? .failed : .restored, message ?? "it could not be restored whole")
    }

    /// The history of a recovered server begins in this cloud.
    private func hasBeenShelvedHere(_ id: ServerID) throws -> Bool {
        let actions = try session.send(.compute, "GET", "/servers/\(id)/os-instance-actions")["instanceActions"]
        return actions?.array?.contains { $0["action"]?.string == "shelve" } == true
    }
}

extension RecoveryClient.Result {
    /// For what is neither a server nor a volume.
    package init(_ kind: String, id: String, name: String, hasFailed: Bool, detail: String?) {
        self.init(kind: kind, id: id, name: name, state: hasFailed ? .failed : .restored, detail: detail)
    }

    fileprivate init(_ server: RecoveryPlan.Server, _ state: State, _ detail: String? = nil) {
        self.init(kind: "server", id: server.id, name: server.name, state: state, detail: detail)
    }

    fileprivate init(_ volume: RecoveryPlan.Volume, _ state: State, _ detail: String? = nil) {
        self.init(kind: "volume", id: volume.id, name: volume.name, state: state, detail: detail)
    }
}
