package import JSON
import LocalNode
import S3Protocol

/// A bucket's lifecycle rules: XML at the endpoint, and for users the JSON of the AWS CLI.
package struct LifecycleDocument: Sendable {
    /// A rule for the whole bucket that has an option of its own. The raw value is the id of a new one.
    package enum Shortcut: String, CaseIterable, Sendable {
        case expireObjects = "RingfortExpireObjects"
        case expireVersions = "RingfortExpireVersions"
        case abortUploads = "RingfortAbortUploads"

        var action: (name: String, days: String) {
            switch self {
            case .expireObjects: ("Expiration", "Days")
            case .expireVersions: ("NoncurrentVersionExpiration", "NoncurrentDays")
            case .abortUploads: ("AbortIncompleteMultipartUpload", "DaysAfterInitiation")
            }
        }
    }

    var rules: [XMLElement] = []

    /// JSON has a list with a plural name where XML repeats an element.
    private static let lists = ["Rules", "Transitions", "NoncurrentVersionTransitions", "Tags"]
    private static let numbers = [
        "Days", "NoncurrentDays", "NewerNoncurrentVersions", "DaysAfterInitiation", "ObjectSizeGreaterThan",
        "ObjectSizeLessThan",
    ]

    package init() {}

    /// Refuses unknown members: an endpoint that ignored a misspelled filter would expire the whole bucket.
    package init(_ json: JSONValue) throws {
        guard let list = json["Rules"], list.array != nil else { throw CommandError("expected {\"Rules\": [...]}") }
        rules = try Self.elements("Rules", list)
        guard !rules.isEmpty else { return }
        do throws(S3Error) { _ = try XMLSchema.request(for: "lifecycle")?.validate(document) } catch {
            throw CommandError(error.message)
        }
    }

    var document: XMLElement { XMLElement("LifecycleConfiguration", rules) }
    package var jsonRules: [JSONValue] { rules.map(Self.json) }

    private static func elements(_ name: String, _ value: JSONValue) throws -> [XMLElement] {
        if case .object(let members) = value {
            return [XMLElement(name, try members.flatMap { try elements($0.name, $0.value) })]
        }
        if let items = value.array, lists.contains(name) {
            return try items.flatMap { try elements(String(name.dropLast()), $0) }
        }
        guard value.array == nil, value != .null else { throw CommandError("\(name) has a value of the wrong type") }
        return [XMLElement(name, text: value.string ?? value.text)]
    }

    private static func json(_ element: XMLElement) -> JSONValue {
        let name = element.name.text
        if element.children.isEmpty, name != "Filter", name != "And" {
            let text = element.text.text
            if numbers.contains(name), let number = Int(text) { return .integer(number) }
            return name == "ExpiredObjectDeleteMarker" ? .bool(text == "true") : .string(text)
        }
        var seen: Set<[UInt8]> = []
        let members = element.children.filter { seen.insert($0.name).inserted }.map { child in
            let plural = child.name.text + "s"
            // A filter has one tag, unless it is in an `And`.
            guard lists.contains(plural), name != "Filter" else { return JSONMember(child.name.text, json(child)) }
            return JSONMember(plural, .array(element.children.filter { $0.name == child.name }.map(json)))
        }
        return .object(members)
    }
}

extension XMLElement {
    init(_ name: String, _ children: [XMLElement]) {
        self.init(Array(name.utf8))
        self.children = children
    }

    init(_ name: String, text: String) {
        self.init(Array(name.utf8))
        self.text = Array(text.utf8)
    }
}
