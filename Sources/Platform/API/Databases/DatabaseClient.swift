import JSON
package import PlatformKit

/// The backups of the database API, as schedules use them. Calls block.
package struct DatabaseClient: Sendable {
    /// An instance or a backup in a list.
    package struct Entry: Decodable, Sendable {
        package let id, name: String
    }

    /// A backup.
    package struct Backup: Decodable, Sendable {
        private let status: String
        package let fault: String?

        package var condition: VolumeCondition {
            switch status {
            case "COMPLETED": .available
            case "NEW", "SAVING": .busy
            case "DELETING": .deleting
            default: .failed
            }
        }
    }

    private let service: LocalService
    private let caller: Caller
    private let requestID: String

    package init(_ service: LocalService, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    /// All of the project's.
    package func instances() throws -> [Entry] {
        try allPages(marker: \.id) { try send("GET", ["instances"], query: $0).read([Entry].self, "instances") }
    }

    /// The newest ones.
    package func backups(of instance: String) throws -> [Entry] {
        try send("GET", ["backups"], query: [("instance_id", instance)]).read([Entry].self, "backups")
    }

    package func backUp(_ instance: String, named name: String, to target: String?) throws -> Entry {
        let fields: JSONValue = [
            "instance": .string(instance), "name": .string(name), "incremental": true, "target": JSONValue(target),
        ]
        return try send("POST", ["backups"], body: ["backup": fields]).read(Entry.self, "backup")
    }

    /// The project's quota.
    package func maxBackups() throws -> Int {
        struct Limits: Decodable { let maxBackups: Int }
        return try send("GET", ["limits"]).read([Limits].self, "limits").first?.maxBackups ?? Quotas.unlimited
    }

    package func find(backup id: String) throws -> Backup? {
        try unlessMissing { try send("GET", ["backups", id]).read(Backup.self, "backup") }
    }

    package func delete(backup id: String) throws { _ = try unlessMissing { try send("DELETE", ["backups", id]) } }

    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> Reply {
        try service.send(
            method, ["v1.0"] + path, query: query, body: body, as: caller, requestID: requestID, isByService: false)
    }
}
