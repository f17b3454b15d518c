import JSON
import PlatformKit
import Testing

struct RowDocumentTests {
    /// No `RowDocument` itself.
    private struct Part: Document {
        @Field(.writable) var label = "l"
        @Field var inPart = 1
    }

    private struct Row: RowDocument {
        @Field(.readOnly) var status = "up"
        @Field(.fixed) var size = 1
        @Field(.writable) var name = "n"
        @Field(.computed) var total = 2
        @Field(.transient) var hint = 3
        @Field([.inline, .writable]) var part: Part
        var plain = 1
        @Field var wrapped = 1
        @Field(.range(1...9)) var limited = 1
        @Field([.admin, .adminView]) var restricted = 1
    }

    private static let undeclared = ["in_part", "plain", "wrapped", "limited", "restricted"]

    @Test func onlyDeclaredFieldsAreShown() {
        let shown: JSONValue = ["status": "up", "size": 1, "name": "n", "total": 2, "label": "l"]
        #expect(Row().json(Coding(.response)) == shown)
    }

    @Test(arguments: undeclared)
    func anUndeclaredFieldIsStoredButNoRequestSetsIt(_ name: String) throws {
        let body = JSONValue.object([JSONMember(name, .integer(2))])
        #expect(throws: InvalidField.self) { try Row(json: body, Coding(.request)) }
        #expect(throws: InvalidField.self) { try Update<Row>(json: body, Coding(.request)) }
        let stored = try Row(json: Row().stored.with(body.members ?? []), Coding(.stored)).stored
        #expect(stored[name] == .integer(2))
    }

    @Test func requestsSetWhatIsDeclared() {
        func accepted<Value: FieldValue>(by type: Value.Type) -> [String] {
            Row.layout.fields.filter { field in
                let body = JSONValue.object([JSONMember(field.name, field.defaultValue ?? .null)])
                return (try? Value(json: body, Coding(.request))) != nil
            }.map(\.name)
        }
        #expect(accepted(by: Row.self) == ["size", "name", "hint", "label"])
        #expect(accepted(by: Update<Row>.self) == ["name", "hint", "label"])
    }
}
