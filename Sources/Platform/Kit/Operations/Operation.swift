package import JSON

/// One kind of long work, as a struct whose properties are all that another node needs to go on with it.
///
/// Ids are chosen before the work begins, so that a repeated step finds what an earlier attempt has made, and an undo
/// knows what to remove. The properties are stored as they are, so they must hold no token or password.
package protocol Operation: StoredValue {
    /// Names the type in the stored input. It never changes.
    static var kind: String { get }
    /// The properties whose members are stored beside the others instead of below them.
    static var inlined: [String] { get }
}

extension Operation {
    package static var inlined: [String] { ["header"] }

    /// As it is stored: one flat object.
    package var input: JSONValue {
        let members = (stored.members ?? []).flatMap { member in
            Self.inlined.contains(member.name) ? member.value.members ?? [] : [member]
        }
        let type = [JSONMember("version", .integer(OperationInput.version)), JSONMember("kind", .string(Self.kind))]
        return .object(type + members)
    }

    /// Reads what `input` has written. Members that the type does not have are ignored.
    package static func read(_ input: JSONValue) throws -> Self {
        let nested = input.with(inlined.map { JSONMember($0, input) })
        return try ValueDecoder.decode(Self.self, from: nested, named: kind, source: .stored)
    }
}

/// What all stored operations have in common.
package enum OperationInput {
    /// An input without a version is of release 0.9, which stored the members of all kinds with each.
    static let version = 2

    /// The one of a service's types that reads an input. Throws if a later release has written it.
    package static func type<Kind>(of input: JSONValue, among types: [Kind], kind: (Kind) -> String) throws -> Kind {
        guard try input.read(as: JSONObject.self)["version", default: 1] <= version,
            let found = types.first(where: { kind($0) == input["kind"]?.string })
        else { throw Fault(500, "An operation was begun by another version of Ringfort.") }
        return found
    }
}
