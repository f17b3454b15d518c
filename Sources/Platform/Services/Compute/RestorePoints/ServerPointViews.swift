import PlatformKit
import ServiceAPI

extension ServerPointView {
    init(_ point: RestorePointView) throws {
        let server = try ServerDescription(of: point)
        self.init()
        id = point.id
        name = point.name
        description = point.description
        projectID = point.projectID
        serverID = point.serverID
        serverName = point.serverName
        status = point.status
        failReason = point.failReason
        flavorName = server.flavorName
        size = point.parts.map(\.size).reduce(0, +)
        disks = try server.disks.filter { $0.role != .firmware }.map { disk in
            var view = Disk()
            view.device = disk.device
            view.size = try point.size(of: disk.volumeID)
            view.volumeID = disk.isLocal ? nil : disk.volumeID
            return view
        }
        let ofPorts: [String]? = server.ports?.flatMap { $0.groups.map(\.name) }
        securityGroups = Set(ofPorts ?? server.securityGroups).sorted()
        createdAt = Moment(point.createdAt)
        guard point.kind == .backup else { return }
        target = point.target
        protected = point.isProtected
        isOperators = point.isOperators
        lockedUntil = point.lockedUntil.map { Moment($0) }
        progress = point.condition == .busy ? point.percent : nil
        verifiedAt = point.verifiedAt.map { Moment($0) }
    }
}

extension StartedServerPointView {
    init(_ point: RestorePointView, _ call: Call) throws {
        self.init()
        requestID = call.id
        switch point.kind {
        case .snapshot: snapshot = try ServerPointView(point)
        case .backup: backup = try ServerPointView(point)
        }
    }
}
