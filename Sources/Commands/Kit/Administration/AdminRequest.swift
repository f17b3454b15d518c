package import Access
package import JSON

/// What an administrator's command asks of a cluster. The same code runs in the command on a node, and behind a route
/// of the cloud port for a login, so it has to check its own properties.
///
/// To serve a new one, add it to `AdminRoutes`.
package protocol AdminRequest: StoredValue {
    associatedtype Response: StoredValue

    static var route: AdminRoute { get }

    /// Throws a `CommandError` for what the user should read.
    func run(on node: AdminNode) throws -> Response

    /// The storage account, with its prefix, in whose part of the audit log a change through a login is recorded.
    func auditedAccount(on node: AdminNode) -> [UInt8]?

    /// The users and credentials that the record of such a change names. None of them is a secret.
    var auditedSubjects: [(type: String, id: String)] { get }
}

extension AdminRequest {
    package func auditedAccount(on node: AdminNode) -> [UInt8]? { nil }

    package var auditedSubjects: [(type: String, id: String)] { [] }

    /// Its numbers and flags for the audit log, as in `size=1024,objects=-1`. Text is left out, since it may be secret.
    package var auditedValues: String? {
        let members = ValueEncoder.encode(self, omittingNil: true).members ?? []
        let shown = members.filter { $0.value.string == nil && ($0.value.integer != nil || $0.value.bool != nil) }
        return shown.isEmpty ? nil : shown.map { "\($0.name)=\($0.value.text)" }.joined(separator: ",")
    }
}

/// Where the cloud port serves a request, to administrators only. All but a GET are recorded in the audit log.
package struct AdminRoute: Sendable {
    package let method: String
    /// Below `/store`. `{name}` stands for the request's property of that name.
    package let path: String
    /// Its name in refusals and in the audit log.
    package let action: String
    /// Whether it can take many minutes. A node runs one such request at a time.
    package let isLong: Bool

    package init(_ method: String, _ path: String, action: String, isLong: Bool = false) {
        self.method = method
        self.path = path
        self.action = action
        self.isLong = isLong
    }

    /// How long the command waits for the response. The node stops reading the store after that too.
    package var timeout: Duration { .seconds(isLong ? 3600 : 300) }

    var isRead: Bool { method == "GET" }
    /// Otherwise, the properties that are not in the path are in the query.
    var hasBody: Bool { method == "PUT" || method == "POST" }
}

/// The node on which a request runs.
package struct AdminNode {
    /// An administrator who has signed in.
    package struct Caller {
        /// The token or key pair that they have used; `nil` if their roles are only lent by a trust.
        package let credential: CredentialChain?

        package init(credential: CredentialChain?) { self.credential = credential }
    }

    package let store: RunningStoreOptions
    /// Who has sent the request to the cloud port; `nil` for a command on the node.
    package let caller: Caller?
    /// Long work ends when this is true.
    package let isCancelled: @Sendable () -> Bool

    package init(data: String, caller: Caller? = nil, isCancelled: @escaping @Sendable () -> Bool = { false }) {
        store = RunningStoreOptions(data: data)
        self.caller = caller
        self.isCancelled = isCancelled
    }

    /// Only a command on the node shows it.
    package func show(progress: String) {
        if caller == nil { Terminal.say(progress) }
    }
}

/// A command's output in both forms.
package struct AdminReport: StoredValue {
    /// For `--json`.
    package var document: JSONValue
    package private(set) var lines: [String]
    /// Whether a check has found something.
    package var hasProblems: Bool
    /// For standard error.
    package var note: String?

    package init(_ document: JSONValue, lines: [String] = [], hasProblems: Bool = false) {
        self.document = document
        self.lines = lines
        self.hasProblems = hasProblems
    }

    /// Adds text as `print` would write it.
    package mutating func add(_ items: String...) {
        lines += items.joined(separator: " ").split(separator: "\n", omittingEmptySubsequences: false).map {
            String($0)
        }
    }
}
