import Access

/// What a token says by itself: who, for what, until when. Everything else is looked up when it is shown.
struct Token: Equatable, Sendable {
    enum Scope: Equatable, Sendable {
        case nothing
        case project(String)
        case domain(String)
        case system
    }

    var user: String
    /// How its owner has proved who he is.
    var methods: Set<Method>
    var scope: Scope
    /// Seconds since 1970.
    var issued: Int64
    var expires: Int64
    /// Its own, and that of the first token of the chain where it was made from another one.
    var auditIDs: [[UInt8]]
    /// The application credential that it was made with: its roles are all that the token has.
    var applicationCredential: String?
    /// The trust that it was made with: what was lent is all that the token has.
    var trust: String?
    /// The access token of OAuth that it was made with: what that allows is all that the token has.
    var accessToken: String?
    /// Who else knows its owner. Tokens for the system, and those that were made with one of the above, don't say it.
    var federation: Federation?

    /// Somebody who has come from an identity provider.
    struct Federation: Equatable, Sendable {
        var provider: String
        /// By which protocol.
        var way: String
        /// Ids of the groups that it has named.
        var groups: [String]
    }

    /// As Keystone numbers them (`[auth] methods`).
    enum Method: String, CaseIterable, Sendable {
        case external, password, token, oauth1, mapped
        case applicationCredential = "application_credential"
        /// Behind those that Keystone has without being told.
        case totp

        var bit: Int64 { 1 << Int64(Self.allCases.firstIndex(of: self) ?? 0) }
    }

    static let auditIDLength = 16

    // MARK: Keystone's format

    private static var noProject: MessagePack { .array([.bool(false), .null]) }

    func sealed(by keys: FernetKeys) throws -> String {
        let methods = MessagePack.integer(methods.reduce(0) { $0 | $1.bit })
        let rest = [MessagePack.double(Double(expires)), .array(auditIDs.map { .bytes($0) })]
        let begin = [Self.pair(user), methods]
        // Who is federated, and by whom.
        let source = federation.map { federation in
            [.array(federation.groups.map { Self.pair($0) }), Self.pair(federation.provider), .string(federation.way)]
        }
        let payload: [MessagePack] =
            switch scope {
            case .nothing where trust != nil:
                [.integer(3)] + begin + [Self.noProject] + rest + [Self.packed(trust ?? "")]
            case .nothing: [.integer(source == nil ? 0 : 4)] + begin + (source ?? []) + rest
            case .project(let id) where source != nil:
                [.integer(5)] + begin + [Self.pair(id)] + (source ?? []) + rest
            case .domain(let id) where source != nil: [.integer(6)] + begin + [Self.pair(id)] + (source ?? []) + rest
            case .domain(let id): [.integer(1)] + begin + [Self.packed(id)] + rest
            case .project(let id) where accessToken != nil:
                [.integer(7)] + begin + [Self.pair(id), Self.pair(accessToken ?? "")] + rest
            case .project(let id) where trust != nil:
                [.integer(3)] + begin + [Self.pair(id)] + rest + [Self.packed(trust ?? "")]
            case .project(let id):
                applicationCredential.map { [.integer(9)] + begin + [Self.pair(id)] + rest + [Self.pair($0)] }
                    ?? [.integer(2)] + begin + [Self.pair(id)] + rest
            case .system: [.integer(8)] + begin + [.string("all")] + rest
            }
        return try keys.seal(MessagePack.array(payload).encoded, now: issued)
    }

    /// `nil` for what is none of this installation's tokens. Whether it is still good is for the caller to find out.
    init?(_ text: some Collection<UInt8>, _ keys: FernetKeys, now: Int64) {
        guard let (message, seconds) = keys.open(text, now: now),
            case .array(var fields)? = MessagePack(message), fields.count >= 5,
            case .integer(let version) = fields.removeFirst(), let user = Self.id(fields.removeFirst()),
            case .integer(let bits) = fields.removeFirst()
        else { return nil }
        switch version {
        case 0, 4: scope = .nothing
        case 1, 6:
            guard let id = Self.id(fields.removeFirst()) else { return nil }
            scope = .domain(id)
        case 3: scope = Self.id(fields.removeFirst()).map { .project($0) } ?? .nothing
        case 2, 5, 7, 9:
            guard let id = Self.id(fields.removeFirst()) else { return nil }
            scope = .project(id)
        case 8:
            fields.removeFirst()
            scope = .system
        default: return nil
        }
        if version == 7 {
            guard let id = Self.id(fields.removeFirst()) else { return nil }
            accessToken = id
        }
        if 4...6 ~= version {
            guard fields.count == 5, case .array(let groups) = fields.removeFirst(),
                let provider = Self.id(fields.removeFirst()), case .string(let way) = fields.removeFirst()
            else { return nil }
            federation = Federation(provider: provider, way: way, groups: groups.compactMap { Self.id($0) })
        }
        if version == 9 {
            guard let id = fields.popLast().flatMap({ Self.id($0) }) else { return nil }
            applicationCredential = id
        }
        if version == 3 {
            guard let id = fields.popLast().flatMap({ Self.id($0) }) else { return nil }
            trust = id
        }
        guard fields.count == 2, case .double(let expires) = fields[0], case .array(let ids) = fields[1] else {
            return nil
        }
        self.user = user
        methods = Set(Method.allCases.filter { bits & $0.bit != 0 })
        issued = Int64(clamping: seconds)
        self.expires = Int64(exactly: expires.rounded(.down)) ?? 0
        auditIDs = ids.compactMap { if case .bytes(let bytes) = $0 { bytes } else { nil } }
    }

    init(
        user: String, methods: Set<Method>, scope: Scope, issued: Int64, expires: Int64, auditIDs: [[UInt8]],
        applicationCredential: String? = nil, trust: String? = nil, accessToken: String? = nil,
        federation: Federation? = nil
    ) {
        self.user = user
        self.methods = methods
        self.scope = scope
        self.issued = issued
        self.expires = expires
        self.auditIDs = auditIDs
        self.applicationCredential = applicationCredential
        self.trust = trust
        self.accessToken = accessToken
        let isDelegated = trust != nil || accessToken != nil || applicationCredential != nil
        self.federation = isDelegated || scope == .system ? nil : federation
    }

    /// An id of 32 hexadecimal digits takes half the room.
    private static func packed(_ id: String) -> MessagePack {
        guard id.utf8.count == 32, id == id.lowercased(), let bytes = ByteText.bytes(hex: id.utf8) else {
            return .string(id)
        }
        return .bytes(bytes)
    }

    /// The same with a word before it whether it is packed.
    private static func pair(_ id: String) -> MessagePack {
        let packed = packed(id)
        if case .bytes = packed { return .array([.bool(true), packed]) }
        return .array([.bool(false), packed])
    }

    private static func id(_ value: MessagePack) -> String? {
        switch value {
        case .array(let pair): pair.last.flatMap { id($0) }
        case .string(let text): text
        case .bytes(let bytes): String(decoding: ByteText.hex(bytes), as: UTF8.self)
        case .null, .bool, .integer, .double: nil
        }
    }
}
