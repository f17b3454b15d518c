import JSON
import PlatformKit
import ServiceAPI

/// What a stack needs to know of the status of an item whose service works asynchronously.
struct Condition {
    typealias Reader = @Sendable (_ item: JSONValue) throws -> Condition

    enum Phase {
        case settled, busy, failed, deleted
        /// It is busy, and a deletion has to wait for that to end.
        case unready
    }

    let phase: Phase
    /// As the service shows it.
    let status: String
    /// Why it has failed.
    var cause: String?

    static let ofServer: Reader = { item in
        let server = try item.read(ServerView.self)
        let phase: Phase =
            switch server.state {
            case .deleted: .deleted
            case .error: server.task == nil || server.task == .deleting ? .failed : .busy
            case .active, .stopped, .suspended, .paused, .resized: server.task == nil ? .settled : .busy
            case .building, .rescued, .shelved: .busy
            }
        return Condition(phase: phase, status: server.status, cause: server.fault?.message)
    }

    static let ofVolume: Reader = { item in
        let status = try item.read(VolumeView.self).status
        let phase: Phase =
            switch status {
            case .available, .inUse, .reserved: .settled
            case .error, .errorDeleting, .errorExtending, .errorRestoring: .failed
            case .creating, .downloading, .deleting, .detaching: .unready
            case .attaching, .maintenance, .extending, .retyping, .uploading, .reverting, .backingUp, .restoringBackup,
                .awaitingTransfer:
                .busy
            }
        return Condition(phase: phase, status: status.rawValue)
    }

    static let ofLoadBalancer: Reader = { item in
        let status = try item.read(ProvisioningView.self).provisioningStatus
        let phase: Phase =
            switch status {
            case .active: .settled
            case .error: .failed
            case .pendingCreate, .pendingUpdate: .unready
            }
        return Condition(phase: phase, status: status.rawValue)
    }

    static let ofDatabaseInstance: Reader = { item in
        let instance = try item.read(DatabaseInstanceView.self)
        let phase: Phase = instance.hasFailed ? .failed : instance.isReady ? .settled : .busy
        return Condition(phase: phase, status: instance.status, cause: instance.fault?.message)
    }
}
