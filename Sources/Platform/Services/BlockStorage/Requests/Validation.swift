import JSON
import PlatformKit

/// Limits on what clients send.
enum Validation {
    static let maxTextLength = 255
    static let maxMetadataItems = 256
    /// In GiB.
    static let maxVolumeSize = 16_384

    /// A name or a description, without surrounding white space.
    static func text(_ value: String?, _ field: String) throws -> String? {
        guard var text = value?.drop(while: \.isWhitespace) else { return nil }
        while text.last?.isWhitespace ?? false { text.removeLast() }
        guard text.unicodeScalars.count <= maxTextLength else {
            throw Fault.invalid("Invalid input for field/attribute \(field). It has more than 255 characters.")
        }
        return String(text)
    }

    static func requiredText(_ value: String?, _ field: String) throws -> String {
        guard let text = try text(value, field), !text.isEmpty else {
            throw Fault.invalid("Invalid input for field/attribute \(field). It must not be empty.")
        }
        return text
    }

    @discardableResult
    static func metadata(_ items: [String: String]?) throws -> [String: String] {
        let items = items ?? [:]
        guard items.count <= maxMetadataItems else {
            throw Fault(413, "There can be at most \(maxMetadataItems) metadata items.")
        }
        for (key, value) in items {
            guard (1...maxTextLength).contains(key.unicodeScalars.count), value.unicodeScalars.count <= maxTextLength
            else { throw Fault.invalid("Metadata keys have 1 to 255 characters, and values at most 255.") }
        }
        return items
    }

    static func size(_ size: Int) throws -> Int {
        guard size > 0 else {
            throw Fault.invalid("Invalid input received: Volume size '\(size)' must be an integer and greater than 0")
        }
        guard size <= maxVolumeSize else {
            throw Fault(413, "Requested volume size \(size)G is larger than maximum allowed limit \(maxVolumeSize)G.")
        }
        return size
    }

    static func uuid(_ value: String, _ field: String) throws -> String {
        guard UUIDText.isOne(value) else {
            throw Fault.invalid("Invalid input for field/attribute \(field). It is not a UUID.")
        }
        return value
    }
}

extension String? {
    /// Clients send an empty string for an optional field that they have no value for.
    var nonEmpty: String? { self == "" ? nil : self }
}

/// The body of `PUT` on a volume, a snapshot or a backup. A member that is `null` clears the value.
struct UpdateRequest: Decodable {
    let name, displayName, description, displayDescription: String?
    let metadata: [String: String]?

    static func apply<Item: Resource>(_ call: Call, to item: inout Item) throws {
        let request: UpdateRequest = try call.decode(Item.table, source: call.speaks(53) ? .request : .lenientRequest)
        let given = Set(call.body[Item.table]?.members?.map(\.name) ?? [])
        if !given.isDisjoint(with: ["name", "display_name"]) {
            item.name = try Validation.text(request.name ?? request.displayName, "name")
        }
        if !given.isDisjoint(with: ["description", "display_description"]) {
            item.description = try Validation.text(request.description ?? request.displayDescription, "description")
        }
        if let metadata = request.metadata { item.metadata = try Validation.metadata(metadata) }
    }
}
