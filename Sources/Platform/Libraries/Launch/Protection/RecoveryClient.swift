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

    /// Asks a user at a terminal.
    package static func confirm(_ question: String) throws { if Prompt.isInteractive { try Prompt.confirm(question) } }

    /// All volumes are restored at once, and each server starts when it has its own.
    package func run(_ plan: RecoveryPlan) throws -> [Result] {
        let refusals = try plan.volumes.compactMap { volume in try refusal { try begin(volume) }.map { (volume.id, $0) }
        }
        let refused = Dictionary(refusals) { first, _ in first }
        let disks = Dictionary(grouping: plan.volumes, by: \.serverID)
        var starting: [(server: RecoveryPlan.Server, action: String, losses: String?)] = []
        var results: [Result] = []
        for server in plan.servers {
            log.step("Restoring the disks of \(server.name)")
            let own = try disks[server.id, default: []].map { try result(of: $0, refusal: refused[$0.id]) }
            let details = own.compactMap { disk in disk.detail.map { "volume \(disk.id): \($0)" } }
            let detail = details.isEmpty ? nil : details.joined(separator: "; ")
            func end(_ state: Result.State, _ detail: String?) {
                results.append(Result(kind: "server", id: server.id, name: server.name, state: state, detail: detail))
            }
            let id = ServerID(server.id)
            guard let view = try session.wait({ try settled(id) }) else {
                end(.deleted, nil)
                continue
            }
            if own.contains(where: { $0.state == .failed }) {
                end(.failed, detail)
            } else if try view.state == .shelved && server.wasRunning && !hasBeenShelvedHere(id) {
                if let problem = try refusal({ starting.append((server, try session.begin(.unshelve, on: id), detail)) }
                ) {
                    end(.failed, problem)
                }
            } else {
                end(view.state == .shelved ? .shelved : view.state == .active ? .running : .restored, detail)
            }
        }
        results += try disks[nil, default: []].map { try result(of: $0, refusal: refused[$0.id]) }
        for (server, action, losses) in starting {
            log.step("Starting \(server.name)")
            let problem = try refusal { try session.awaitAction(on: ServerID(server.id), id: action) }
            results.append(
                Result(
                    kind: "server", id: server.id, name: server.name, state: problem == nil ? .running : .failed,
                    detail: problem ?? losses))
        }
        return results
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

    private func result(of volume: RecoveryPlan.Volume, refusal: String?) throws -> Result {
        func result(_ state: Result.State, _ detail: String?) -> Result {
            Result(kind: "volume", id: volume.id, name: volume.name, state: state, detail: detail)
        }
        if let refusal { return result(.failed, refusal) }
        let found = try session.wait { () -> VolumeView?? in
            let view = try find(volume)
            return view?.status == .creating ? nil : .some(view)
        }
        guard let found, found.status != .deleting else { return result(.deleted, nil) }
        let hasFailed = found.status == .error
        guard hasFailed || found.metadata[BackupProperty.lostBytes] ?? "0" != "0" else { return result(.restored, nil) }
        var query = VolumeMessageQuery { $0.resourceUUID = [volume.id] }
        query.list.allTenants = true
        let message = try session.get([VolumeMessageView].self, .volume, "/messages", query).first?.userMessage
        return result(hasFailed ? .failed : .restored, message ?? "it could not be restored whole")
    }

    /// `nil` while an earlier command's start goes on, and `.some(nil)` if it has been deleted.
    private func settled(_ id: ServerID) throws -> ServerView?? {
        let view = try session.ifFound { try session.server(id: id) }
        return view?.isBusy == true ? nil : .some(view)
    }

    /// The history of a recovered server begins in this cloud.
    private func hasBeenShelvedHere(_ id: ServerID) throws -> Bool {
        let actions = try session.send(.compute, "GET", "/servers/\(id)/os-instance-actions")["instanceActions"]
        return actions?.array?.contains { $0["action"]?.string == "shelve" } == true
    }
}
