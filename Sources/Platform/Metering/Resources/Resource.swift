import CCrypto
import Encoding
import JSON
import PlatformKit
import SQL

/// Something that has metrics, such as a server.
struct Resource: Record, Equatable {
    static let table = "resource"
    /// Takes a project's id twice.
    static let visibility = "(project_id = ? OR creator_project = ?)"
    static let commonFields = [
        "id", "type", "original_resource_id", "project_id", "user_id", "creator", "created_by_user_id",
        "created_by_project_id", "started_at", "ended_at", "revision_start", "revision_end", "revision", "metrics",
    ]

    let id, type, originalID: String
    var projectID, userID: String?
    let creatorUser, creatorProject: String
    var startedAt: Int
    var endedAt: Int?
    var revision = 0
    var revisedAt = Time.now
    var attributes: JSONValue = [:]
    /// The server of a disk or interface, with which it ends.
    var parentID: String?

    var isCollected: Bool { creatorProject == Rights.collector.project }

    var view: JSONValue {
        let own: JSONValue = [
            "id": .string(id), "type": .string(type), "original_resource_id": .string(originalID),
            "project_id": JSONValue(projectID), "user_id": JSONValue(userID), "started_at": Time.view(startedAt),
            "ended_at": Time.view(endedAt), "revision_start": Time.view(revisedAt), "revision_end": .null,
        ]
        return own.merging(Self.creatorView(creatorUser, creatorProject)).merging(attributes)
    }

    static func creatorView(_ user: String, _ project: String) -> JSONValue {
        [
            "creator": .string("\(user):\(project)"), "created_by_user_id": .string(user),
            "created_by_project_id": .string(project),
        ]
    }

    func isVisible(to rights: Rights) -> Bool {
        rights.readsAll || projectID == rights.project || creatorProject == rights.project
    }

    func requireWritable(by rights: Rights) throws {
        guard rights.writesAll || creatorProject == rights.project else {
            throw Fault.forbidden("metric:change_resource")
        }
    }

    /// A UUID stands for itself. Any other name becomes a version 5 UUID, together with its creator.
    static func id(for name: String, _ rights: Rights) throws -> String {
        guard (1...255).contains(name.utf8.count), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw Fault.input("a resource's id has 1 to 255 bytes and no '/'")
        }
        if UUIDText.isOne(name) { return name.lowercased() }
        var bytes = name.utf8.count == 32 ? ByteText.bytes(hex: name.utf8) ?? [] : []
        if bytes.isEmpty {
            let namespace = ByteText.bytes(hex: "0a7a15ffaa134ac2897c9bdf30ce175b".utf8) ?? []
            let input = namespace + Array("\(name)\0\(rights.user):\(rights.project)".utf8)
            bytes = [UInt8](repeating: 0, count: 20)
            guard EVP_Digest(input, input.count, &bytes, nil, EVP_sha1(), nil) == 1 else {
                throw Fault(500, "The resource's id could not be computed.", detail: "SHA-1 is not available")
            }
            (bytes[6], bytes[8]) = (bytes[6] & 0x0F | 0x50, bytes[8] & 0x3F | 0x80)
        }
        let groups: [Range<Int>] = [0..<4, 4..<6, 6..<8, 8..<10, 10..<16]
        return groups.map { String(decoding: ByteText.hex(Array(bytes[$0])), as: UTF8.self) }.joined(separator: "-")
    }

    static func require(
        _ name: String, _ rights: Rights, type: String = "generic", status: UInt16 = 404, in rows: SQLConnection
    ) throws -> Resource {
        guard let resource = try find(id(for: name, rights), in: rows), resource.isVisible(to: rights),
            type == "generic" || type == resource.type
        else { throw Fault.absent("Resource", name, status: status) }
        return resource
    }

    static func require(_ call: Call, in rows: SQLConnection) throws -> Resource {
        _ = try ResourceType.require(call["type"], in: rows)
        return try require(call["id"], call.rights, type: call["type"], in: rows)
    }

    /// The visible resources of a type.
    static func all(of type: ResourceType, _ rights: Rights, in rows: SQLConnection) throws -> [Resource] {
        var (condition, values) = ("1 = 1", [SQLValue]())
        if !rights.readsAll { (condition, values) = (visibility, [.text(rights.project), .text(rights.project)]) }
        if type.id != "generic" { (condition, values) = (condition + " AND type = ?", values + [.text(type.id)]) }
        return try all(where: condition + " ORDER BY id", values, in: rows)
    }

    /// The visible resources of a type that match a query in either syntax.
    static func search(_ query: JSONValue, type: String, _ rights: Rights, in rows: SQLConnection) throws -> [Resource]
    {
        let type = try ResourceType.require(type, in: rows)
        let filter = try Filter(query, fields: type.fields)
        return try all(of: type, rights, in: rows).filter { filter.matches($0.view) }
    }

    /// Stores the changes since `old` as a new revision, if there are any.
    mutating func save(replacing old: Resource, in rows: SQLConnection) throws {
        guard self != old else { return }
        (revision, revisedAt) = (old.revision + 1, max(Time.now, old.revisedAt + 1))
        let document = old.view.merging(["revision_end": Time.view(revisedAt)])
        try rows.run("INSERT INTO revision VALUES (?, ?, ?)", [.text(id), .int(old.revision), .text(document.text)])
        try rows.run(
            "DELETE FROM revision WHERE resource_id = ? AND number < ?", [.text(id), .int(revision - Limits.revisions)])
        try update(in: rows)
    }

    /// Views of all revisions, oldest first.
    func history(in rows: SQLConnection) throws -> [JSONValue] {
        let earlier = try rows.rows("SELECT * FROM revision WHERE resource_id = ? ORDER BY number", [.text(id)])
        return try earlier.map {
            try JSONValue(embedded: $0.text("document") ?? "").merging(["revision": .integer($0.int("number"))])
        } + [view.merging(["revision": .integer(revision)])]
    }

    /// Adds metrics by name. Each is the id of an existing metric or the fields of a new one.
    @discardableResult
    func attach(_ metrics: JSONValue, by rights: Rights, in rows: SQLConnection) throws -> [Metric] {
        guard metrics.members?.count ?? 0 <= 100 else { throw Fault.input("a request attaches at most 100 metrics") }
        return try metrics.entries().map { entry in
            guard let metricID = entry.value.string else {
                try entry.value.allow(["name", "archive_policy_name", "unit"])
                return try Metric.create(entry.name, entry.value, on: id, by: rights, in: rows)
            }
            let metric = try Metric.require(metricID, rights, status: 400, in: rows)
            try metric.requireWritable(by: rights)
            guard metric.resourceID == nil || metric.resourceID == id else {
                throw Fault.invalid("Metric \(metric.id) belongs to another resource")
            }
            try Metric.check(name: entry.name, on: id, in: rows)
            try rows.run(
                "UPDATE metric SET name = ?, resource_id = ? WHERE id = ?",
                [.text(entry.name), .text(id), .text(metric.id)])
            return try Metric.require(metric.id, rights, in: rows)
        }
    }

    /// Deletes the resource with its history and metrics.
    func remove(in rows: SQLConnection) throws {
        for metric in try Metric.all(of: id, in: rows) { try metric.remove(in: rows) }
        try rows.run("DELETE FROM revision WHERE resource_id = ?", [.text(id)])
        try delete(in: rows)
    }
}
