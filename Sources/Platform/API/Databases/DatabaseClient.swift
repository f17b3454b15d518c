import JSON
package import PlatformKit

/// The backups of the database API, as schedules use them. Calls block.
package struct DatabaseClient: Sendable {
    private let service: LocalService
    private let caller: Caller
    private let requestID: String

    package init(_ service: LocalService, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    /// All of a project's, or of every project's. For administrators.
    package func instances(of project: String?) throws -> [DatabaseInstanceView] {
        let filter: [(name: String, value: String)] = project.map { [("project_id", $0)] } ?? []
        return try allPages(marker: \.id.text) {
            try send("GET", ["mgmt", "instances"], query: filter + $0).view([DatabaseInstanceView].self)
        }
    }

    /// The newest ones.
    package func backups(of instance: DatabaseInstanceID) throws -> [DatabaseBackupView] {
        try send("GET", ["backups"], query: DatabaseBackupQuery { $0.instanceID = instance }.parameters).view()
    }

    package func backUp(_ instance: DatabaseInstanceID, named name: String, to target: String?) throws
        -> DatabaseBackupView
    {
        var request = CreateDatabaseBackupRequest()
        request.instance = instance
        request.name = name
        request.incremental = true
        request.target = target
        return try send("POST", ["backups"], body: request.requestBody()).view()
    }

    /// The project's quota.
    package func maxBackups() throws -> Int {
        try send("GET", ["limits"]).view([DatabaseLimitsView].self).first?.maxBackups ?? Quotas.unlimited
    }

    package func find(backup id: DatabaseBackupID) throws -> DatabaseBackupView? {
        try unlessMissing { try send("GET", ["backups", id.text]).view(DatabaseBackupView.self) }
    }

    package func delete(backup id: DatabaseBackupID) throws {
        _ = try unlessMissing { try send("DELETE", ["backups", id.text]) }
    }

    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(
            method, ["v1.0"] + path, query: query, body: body, as: caller, requestID: requestID, isByService: false)
    }
}
