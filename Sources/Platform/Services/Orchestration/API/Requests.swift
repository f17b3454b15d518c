import JSON
import PlatformKit

/// Creates or previews a stack.
struct CreateStackRequest: Document {
    @Field(.stackName) var stackName: String
    @Field(.inline) var fields: StackFields
}

/// Updates a stack, previews an update, or validates a template.
struct StackRequest: Document {
    var stackName = Ignored()
    @Field(.inline) var fields: StackFields
}

/// A template with all that it needs, and the options of its stack.
struct StackFields: Document {
    @Field(.unsupported("files_container")) var filesContainer: Null
    @Field(.unsupported("adopt_stack_data")) var adoptStackData: Null
    @Field(.withoutConvergence) var converge: Ignored
    /// A map, or YAML text.
    var template = JSONValue.null
    @Field(.plainText) var templateURL: String?
    /// A map, or YAML text.
    var environment = JSONValue.null
    @Field([.names, .maxCount(100)]) var environmentFiles: [String] = []
    @Field(.kind(.map)) var files = JSONValue.null
    @Field(.kind(.map)) var parameters = JSONValue.null
    @Field(.names) var clearParameters: [String] = []
    /// Also as one string with commas.
    @Field(.stackTags) var tags: [String]?
    @Field([.kind(.integer), .range(0...525_600)]) var timeoutMins: Int?
    @Field(.kind(.boolean)) var disableRollback: Bool?
    var existing = Ignored()
    var showNested = Ignored()
}

/// Has the next update replace a resource, or takes that back.
struct MarkUnhealthyRequest: Document {
    @Field(.kind(.boolean)) var markUnhealthy: Bool
    @Field([.kind(.string), .emptyIsNil]) var resourceStatusReason: String?
}

extension FieldOption {
    private static let maxTags = 100

    fileprivate static let plainText = convert(JSONValue.self) { .string($0.plainText) }
    fileprivate static let names: Self = [.ignoresNull, .each([.reads(.null, as: ""), .plainText])]
    fileprivate static let withoutConvergence = require(JSONValue.self, "It must not be true.") { $0 != true }
        .otherwise(.unsupported("converge"))

    fileprivate static let stackName: Self = {
        let start = require(String.self, "It must start with a letter.") { $0.first?.isLetter == true }
        let limits: Self = [.length(1...255), .word(or: "_.-"), start]
        return limits.otherwise(
            .invalid(
                "Invalid stack name. It starts with a letter, and has at most 255 letters, digits, "
                    + "\"_\", \".\" and \"-\"."))
    }()

    fileprivate static let stackTags = convert(JSONValue.self) { given in
        // Terraform's provider sends one empty tag for none.
        let tags = try at("tags") { try ValueKind.list.convertParameter(given) }.elements.map(\.plainText)
            .filter { !$0.isEmpty }
        let areValid = tags.allSatisfy { $0.unicodeScalars.count <= 80 && !$0.utf8.contains(UInt8(ascii: ",")) }
        guard tags.count <= maxTags, areValid else {
            throw Fault.invalid("A stack has at most \(maxTags) tags, each of 1 to 80 characters and without a comma.")
        }
        return JSONValue(strings: tags)
    }

    fileprivate static func unsupported(_ name: String) -> Self { only(.null).otherwise(.unsupported(name)) }

    /// Converts a value as if it were a property in a template.
    fileprivate static func kind(_ kind: ValueKind) -> Self {
        convert(JSONValue.self) { value in
            do { return try kind.convert(value) } catch let fault as Fault { throw InvalidField(fault.message) }
        }
    }
}
