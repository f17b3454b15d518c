package import JSON

/// What a server is asked to do.
package struct MethodCall: Hashable, Sendable {
    package let method: String
    /// By name.
    package let arguments: [JSONMember]
    /// Of the interface that the caller knows.
    package let version: InterfaceVersion
    /// Apart from the main interface of the topic, if it has several.
    package let namespace: String?
    /// For whom: `user_id`, `project_id`, `request_id` and so on.
    package let context: [JSONMember]

    package init(
        _ method: String, version: InterfaceVersion = "1.0", namespace: String? = nil, _ arguments: [JSONMember] = [],
        context: [JSONMember] = []
    ) {
        self.method = method
        self.arguments = arguments
        self.version = version
        self.namespace = namespace
        self.context = context
    }

    /// An argument; null for one that is missing.
    package subscript(name: String) -> JSONValue { arguments.last { $0.name == name }?.value ?? .null }
}

/// Of an interface that servers have: a server can do what earlier versions of the same major number could.
package struct InterfaceVersion: Hashable, Sendable, ExpressibleByStringLiteral, CustomStringConvertible {
    package let major: Int
    package let minor: Int
    let revision: Int

    /// Nil for anything but two or three numbers, such as `3.20`.
    package init?(_ text: String) {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { $0.utf8.allSatisfy { $0 &- 48 < 10 } ? Int($0) : nil }
        guard (2...3).contains(parts.count), numbers.count == parts.count else { return nil }
        (major, minor, revision) = (numbers[0], numbers[1], numbers.count > 2 ? numbers[2] : 0)
    }

    /// - Parameter value: what is no version counts as 0.0.
    package init(stringLiteral value: String) {
        self = InterfaceVersion(value) ?? InterfaceVersion(major: 0, minor: 0, revision: 0)
    }

    private init(major: Int, minor: Int, revision: Int) {
        (self.major, self.minor, self.revision) = (major, minor, revision)
    }

    func includes(_ asked: InterfaceVersion) -> Bool {
        major == asked.major && (minor, revision) >= (asked.minor, asked.revision)
    }

    package var description: String { "\(major).\(minor)" + (revision > 0 ? ".\(revision)" : "") }
}

/// An interface that a server has, and what does its work.
package struct Endpoint: Sendable {
    /// Does what is asked for. It throws `RemoteFailure` for what callers should know.
    package typealias Handler = @Sendable (MethodCall) throws -> JSONValue

    let version: InterfaceVersion
    let namespace: String?
    let handle: Handler

    package init(version: InterfaceVersion, namespace: String? = nil, _ handle: @escaping Handler) {
        self.version = version
        self.namespace = namespace
        self.handle = handle
    }
}

extension RemoteFailure {
    /// What an endpoint throws that has no such method.
    package static func noSuchMethod(_ method: String) -> RemoteFailure {
        RemoteFailure("NoSuchMethod", module: module, "Endpoint does not support RPC method \(method)")
    }

    static func unsupported(_ call: MethodCall) -> RemoteFailure {
        let message = "Endpoint does not support RPC version \(call.version). Attempted method: \(call.method)"
        return RemoteFailure("UnsupportedVersion", module: module, message)
    }

    /// Callers of OpenStack know both by it.
    private static let module = "oslo_messaging.rpc.dispatcher"
}
