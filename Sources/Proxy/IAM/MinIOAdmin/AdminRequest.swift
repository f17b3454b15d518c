import Access
import HTTPServer
import JSON
import Proxy
import S3Protocol

/// What the handlers of MinIO's admin API get: the parameters, and the way to `IAMGate`.
struct AdminRequest {
    let proxy: ProxyRequest
    let signer: Signer
    let query: QueryParameters
    /// Decrypted.
    let body: [UInt8]
    private let call: AdminCall

    init(_ proxy: ProxyRequest, _ call: AdminCall, signer: Signer, query: QueryParameters, body: [UInt8]) {
        self.proxy = proxy
        self.call = call
        self.signer = signer
        self.query = query
        self.body = body
    }

    /// Without `AUTH_`.
    var account: [UInt8] { Array(signer.identity.user.prefix { $0 != UInt8(ascii: ":") }) }

    /// For finding what to ask a permit for. A response may show only what that permit covers.
    var users: UserFile { proxy.gateway.users.users(now: proxy.gateway.now()) { $0 } }

    var onlyEndsCredential: Bool {
        let operation = String(decoding: proxy.path, as: UTF8.self).split(separator: "/").last
        return switch operation {
        case "delete-service-account": true
        case "set-user-status": self["status"].elementsEqual("disabled".utf8)
        case "update-service-account": (try? json()) == JSONValue(fields: ["newStatus": "off"])
        default: false
        }
    }

    // MARK: Parameters

    /// Empty if the query lacks it.
    subscript(_ name: StaticString) -> [UInt8] { Array(query.value(of: name) ?? []) }

    func required(_ name: StaticString) throws(IAMError) -> [UInt8] {
        guard !self[name].isEmpty else { throw .badArgument("The request needs the parameter \(name).") }
        return self[name]
    }

    /// The values of a parameter that can be repeated.
    func all(_ name: StaticString) -> [[UInt8]] { query.all(from: name).map(\.value) }

    func json() throws(IAMError) -> JSONValue {
        guard let value = try? JSONValue(parsing: body), case .object = value else {
            throw .badArgument("The body is not a JSON object.")
        }
        return value
    }

    // MARK: Permits

    /// - Parameters:
    ///   - action: of IAM.
    ///   - aliases: the actions of MinIO's policies that count for it too, without `admin:`.
    ///   - isSelfService: whether it needs no `Allow`.
    func gate(_ action: String, or aliases: [String], _ fields: [IAMForm.Field] = [], isSelfService: Bool = false)
        throws -> IAMGate
    {
        let form = try IAMForm(action: action, fields: fields)
        if call.form == nil { call.form = form }
        return try IAMGate(proxy, form, AdminRights(actions: aliases, isSelfService: isSelfService))
    }

    /// Adds names to the request's record in the audit log.
    func audit(_ field: String, _ names: [[UInt8]]) {
        call.auditedNames += names.map { "\(field)=\(String(decoding: $0, as: UTF8.self))" }
    }

    /// On a user or group by the client's name for it, but not on the root user.
    func permit(
        _ action: String, or aliases: [String], on kind: PrincipalKind, _ name: [UInt8], _ fields: [IAMForm.Field] = []
    ) throws -> (IAMPermit, UserFile.User) {
        let stored = AdminNames.stored(kind, name, of: account, in: users)
        return try permit(from: gate(action, or: aliases, [(kind.field, stored)] + fields), kind, stored)
    }

    /// On the credentials of a user, by the name in the users file.
    ///
    /// As at MinIO, users that this API has made manage their own, if they sign with their name and secret.
    func permit(_ action: String, or aliases: [String], onKeysOf stored: [UInt8], _ fields: [IAMForm.Field] = []) throws
        -> (IAMPermit, UserFile.User)
    {
        guard let caller = signer.user, caller.name == stored else {
            return try permit(from: gate(action, or: aliases, [("UserName", stored)] + fields), .user, stored)
        }
        let isSelfService = signer.keyTerms != nil && signer.accessKey == caller.ownKey?.id
        return try gate(action, or: aliases, fields, isSelfService: isSelfService).permit(
            onEntry: .user, orCaller: true)
    }

    private func permit(from gate: IAMGate, _ kind: PrincipalKind, _ stored: [UInt8]) throws
        -> (IAMPermit, UserFile.User)
    {
        do {
            let (permit, entry) = try gate.permit(onEntry: kind)
            // IAM also finds a name in another case, which at MinIO is somebody else's.
            guard entry.shortName == stored, !entry.isAdminRoot else { throw IAMError.unknown(kind) }
            return (permit, entry)
        } catch let error as IAMError where error.status == 404 {
            throw IAMError.unknown(kind)
        }
    }

    /// Refuses an id for a new access key, or its secret.
    func check(newKey name: [UInt8], secret: [UInt8]) async throws {
        if let problem = ChosenKeys.problem(id: EscapedName.encode(name), secret: secret, in: users) {
            throw IAMError.badArgument(problem)
        }
        if try await proxy.isForeignAccessKey(name) { throw IAMError.badArgument("This access key is already in use.") }
    }
}

/// How MinIO's rules widen an action of IAM.
struct AdminRights {
    /// Without `admin:`.
    let actions: [String]
    /// Whether the caller needs no `Allow`. A `Deny` still counts.
    let isSelfService: Bool
}

extension JSONValue {
    init(text: [UInt8]) { self = .string(String(decoding: text, as: UTF8.self)) }

    init(list: [[UInt8]]) { self = .array(list.map { JSONValue(text: $0) }) }

    /// - Parameter time: in ticks.
    init(time: UInt64) { self.init(text: SwiftTimestamp.s3(time)) }

    init(byName members: [([UInt8], JSONValue)]) {
        self = .object(members.map { JSONMember(String(decoding: $0.0, as: UTF8.self), $0.1) })
    }

    /// A member that has to be a string; empty if it is missing.
    func text(of name: String) throws(IAMError) -> [UInt8] {
        guard let value = self[name], value != .null else { return [] }
        guard let text = value.string else { throw .badArgument("The field \(name) must be a string.") }
        return Array(text.utf8)
    }

    /// A member that has to be a list of strings, without repetitions; empty if it is missing.
    func list(of name: String) throws(IAMError) -> [[UInt8]] {
        guard let value = self[name], value != .null else { return [] }
        guard let texts = value.array?.compactMap(\.string), texts.count == value.array?.count else {
            throw .badArgument("The field \(name) must be a list of strings.")
        }
        var seen: Set<[UInt8]> = []
        return texts.map { Array($0.utf8) }.filter { seen.insert($0).inserted }
    }
}
