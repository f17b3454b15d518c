import JSON

/// The messages of oslo.messaging: version 2.0 of its envelope, with a JSON text inside of a JSON text.
enum OsloMessage {
    /// Bytes; longer ones are neither sent nor taken.
    static let longest = 16 << 20

    /// Objects of OpenStack's compute service have others in them, to some 15 containers.
    private static let depth = 64

    struct Refusal: Error, CustomStringConvertible {
        let description: String
    }

    static func seal(_ message: JSONValue) -> [UInt8] {
        JSONValue.object([
            JSONMember("oslo.version", .string("2.0")), JSONMember("oslo.message", .string(message.text)),
        ]).encoded
    }

    /// The message in an envelope; one without an envelope is of version 1.0, and taken too.
    static func open(_ bytes: [UInt8]) throws(Refusal) -> JSONValue {
        guard bytes.count <= longest else { throw Refusal(description: "longer than \(longest) bytes") }
        let envelope = try parse(bytes)
        guard case .object = envelope else { throw Refusal(description: "not a JSON object") }
        guard let version = envelope["oslo.version"], let message = envelope["oslo.message"] else { return envelope }
        guard let text = version.string, let number = InterfaceVersion(text), InterfaceVersion("2.0").includes(number)
        else { throw Refusal(description: "an envelope of another version than 2.0") }
        guard let text = message.string, case let inner = try parse(Array(text.utf8)), case .object = inner else {
            throw Refusal(description: "an envelope without a JSON object")
        }
        return inner
    }

    private static func parse(_ bytes: [UInt8]) throws(Refusal) -> JSONValue {
        do throws(JSONError) {
            return try JSONValue(parsing: bytes, depthLimit: depth)
        } catch {
            throw Refusal(description: "no JSON: \(error)")
        }
    }

    /// 32 hexadecimal digits that no other message has.
    static func makeID() -> String {
        var text = ""
        for _ in 0..<2 {
            let digits = String(UInt64.random(in: .min ... .max), radix: 16)
            text += String(repeating: "0", count: 16 - digits.utf8.count) + digits
        }
        return text
    }
}

extension MethodCall {
    private static let contextPrefix = "_context_"

    /// - Parameters:
    ///   - reply: under which number and to which queue; nil when nobody waits for it.
    ///   - silence: seconds after which the caller gives up when it has heard no sign of life.
    func message(reply: (id: String, queue: String)? = nil, silence: Int? = nil) -> JSONValue {
        var members = [
            JSONMember("method", .string(method)), JSONMember("args", .object(arguments)),
            JSONMember("version", .string(version.description)),
            JSONMember("_unique_id", .string(OsloMessage.makeID())),
        ]
        if let namespace { members.append(JSONMember("namespace", .string(namespace))) }
        if let reply {
            members.append(JSONMember("_msg_id", .string(reply.id)))
            members.append(JSONMember("_reply_q", .string(reply.queue)))
            members.append(JSONMember("_timeout", silence.map { .integer($0) } ?? .null))
        }
        return .object(members + context.map { JSONMember(Self.contextPrefix + $0.name, $0.value) })
    }

    /// Nil when it is none.
    init?(_ message: JSONValue) {
        guard case .object(let members) = message, let method = message["method"]?.string,
            let version = InterfaceVersion(message["version"]?.string ?? "1.0")
        else { return nil }
        var arguments: [JSONMember] = []
        if case .object(let members)? = message["args"] { arguments = members }
        self.init(
            method, version: version, namespace: message["namespace"]?.string, arguments,
            context: members.filter { $0.name.hasPrefix(Self.contextPrefix) }.map {
                JSONMember(String($0.name.dropFirst(Self.contextPrefix.count)), $0.value)
            })
    }
}

/// What a server says of a call.
enum Reply {
    case result(JSONValue)
    case failure(RemoteFailure)

    func message(id: String) -> JSONValue {
        var (result, failure) = (JSONValue.null, JSONValue.null)
        switch self {
        case .result(let value): result = value
        case .failure(let value): failure = .string(value.document.text)
        }
        return Self.message(id: id, result, failure: failure, isLast: true)
    }

    /// Says that a server is still at work.
    static func sign(id: String) -> JSONValue { message(id: id, .null, failure: .null, isLast: false) }

    private static func message(id: String, _ result: JSONValue, failure: JSONValue, isLast: Bool) -> JSONValue {
        .object([
            JSONMember("result", result), JSONMember("failure", failure), JSONMember("ending", .bool(isLast)),
            JSONMember("_msg_id", .string(id)), JSONMember("_unique_id", .string(OsloMessage.makeID())),
        ])
    }

    /// Nil for a sign of life of a server that is still at work.
    init?(_ message: JSONValue) {
        guard message["ending"] == .bool(true) else { return nil }
        switch message["failure"] {
        case nil, .null?: self = .result(message["result"] ?? .null)
        case .string(let text)?: self = .failure(RemoteFailure(text))
        default: self = .failure(RemoteFailure("RemoteError", "the server has failed, and does not say why"))
        }
    }
}

extension RemoteFailure {
    fileprivate var document: JSONValue {
        .object([
            JSONMember("class", .string(name)), JSONMember("module", .string(module)),
            JSONMember("message", .string(message)), JSONMember("tb", .array([])),
            JSONMember("args", .array([.string(message)])), JSONMember("kwargs", .object([])),
        ])
    }

    fileprivate init(_ document: String) {
        let facts = (try? JSONValue(parsing: document.utf8)) ?? .null
        self.init(
            facts["class"]?.string ?? "RemoteError", module: facts["module"]?.string ?? "",
            facts["message"]?.string ?? "the server has failed, and does not say why")
    }
}
