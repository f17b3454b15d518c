import Faults
package import JSON
import S3Protocol

/// A request as it is sent to the cloud port.
struct AdminMessage {
    var path = ""
    var query: [(name: String, value: String)] = []
    var body: JSONValue?

    init<Request: AdminRequest>(_ request: Request) throws {
        var members = ValueEncoder.encode(request, omittingNil: true).members ?? []
        for segment in Request.route.path.split(separator: "/") {
            guard let index = members.firstIndex(where: { "{\($0.name)}" == String(segment) }) else {
                path += "/\(segment)"
                continue
            }
            let member = members.remove(at: index)
            let text = member.value.string ?? member.value.text
            // These would lead to another route.
            guard !["", ".", ".."].contains(text) else { throw CommandError("'\(text)' is not a valid \(member.name)") }
            path += "/" + S3Escaping.component(Array(text.utf8))
        }
        if Request.route.hasBody {
            body = .object(members)
        } else {
            query = members.map { (name: $0.name, value: $0.value.string ?? $0.value.text) }
        }
    }
}

extension AdminRequest {
    /// Reads a request that has come to its route. Throws a `Fault` for an unknown, missing or malformed property.
    package static func decode(
        parameters: [String: String], query: [(name: String, value: String)], body: JSONValue
    ) throws -> Self {
        let fields = JSONValue.object(query.map { JSONMember($0.name, .string($0.value)) })
        let given = route.hasBody ? body : fields
        guard given.members != nil else { throw Fault.invalid("The body must be a JSON object.") }
        let whole = given.with(parameters.map { JSONMember($0.key, .string($0.value)) })
        return try ValueDecoder.decode(Self.self, from: whole, named: "request")
    }
}
