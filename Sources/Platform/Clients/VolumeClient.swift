package import JSON
package import PlatformKit

/// The block storage API, as the compute service uses it. Calls block.
///
/// The caller chooses the ids of what it creates, and records them first, so every call is safe to repeat.
package struct VolumeClient: Sendable {
    /// The project that owns the local disks of all servers. Nobody can sign in to it, and it has no quota.
    package static let serverDiskProject = "server-disks"

    package enum Kind: String, Sendable {
        case volume, snapshot, attachment
    }

    private let service: LocalService
    private let caller: Caller
    private let requestID: String

    package init(_ service: LocalService, as caller: Caller, requestID: String) {
        self.service = service
        self.caller = caller
        self.requestID = requestID
    }

    /// `nil` if there is none, or the caller may not see it.
    package func find(_ kind: Kind, _ id: String) throws -> JSONValue? {
        guard UUIDText.isOne(id) else { return nil }
        return try unlessMissing { try send("GET", [kind.rawValue + "s", id])[kind.rawValue] }
    }

    /// Returns the resource with this id, after creating it if there is none.
    @discardableResult
    package func ensure(_ kind: Kind, _ id: String, _ fields: JSONValue) throws -> JSONValue {
        if let existing = try find(kind, id) { return existing }
        let body: JSONValue = [kind.rawValue: fields.with([JSONMember("id", .string(id))])]
        return try send("POST", [kind.rawValue + "s"], body: body)[kind.rawValue] ?? .null
    }

    /// Starts to delete a resource, unless it is gone. Deleting an attachment fences whoever has served it.
    package func delete(_ kind: Kind, _ id: String, isForced: Bool = false) throws {
        let query = isForced ? [(name: "force", value: "true")] : []
        _ = try unlessMissing { try send("DELETE", [kind.rawValue + "s", id], query: query) }
    }

    /// Says where an attachment is used. A volume is `attaching` until `complete`.
    package func connect(attachment: String, host: String?, device: String) throws {
        let connector: JSONValue = ["host": JSONValue(host), "mountpoint": .string(device)]
        try send("PUT", ["attachments", attachment], body: ["attachment": ["connector": connector]])
    }

    package func complete(attachment: String) throws {
        try send("POST", ["attachments", attachment, "action"], body: ["os-complete": .null])
    }

    /// Starts to copy a volume into an image that waits for its bytes. Only for services.
    package func upload(_ volume: String, to image: String, format: String) throws {
        let request: JSONValue = ["image_id": .string(image), "image_name": "", "disk_format": .string(format)]
        try send("POST", ["volumes", volume, "action"], body: ["os-volume_upload_image": request])
    }

    /// Whether a volume type with this name or id exists for the caller.
    package func hasType(_ name: String) throws -> Bool {
        try send("GET", ["types"])["volume_types"]?.array?.contains { [$0["id"], $0["name"]].contains(.string(name)) }
            ?? false
    }

    /// Why the last operation on a volume has failed.
    package func problem(of volume: String) throws -> String? {
        let messages = try send("GET", ["messages"], query: [("resource_uuid", volume)])["messages"]
        return messages?.array?.first?["user_message"]?.string
    }

    private func unlessMissing(_ body: () throws -> JSONValue?) throws -> JSONValue? {
        do { return try body() } catch let fault as Fault where fault.status == 404 { return .none }
    }

    @discardableResult
    private func send(
        _ method: String, _ path: [String], query: [(name: String, value: String)] = [], body: JSONValue = .null
    ) throws -> JSONValue {
        try service.send(method, ["v3"] + path, query: query, body: body, as: caller, requestID: requestID).body
            ?? .null
    }
}
