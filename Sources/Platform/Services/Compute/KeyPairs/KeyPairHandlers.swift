import PlatformKit
import SQL
import ServiceAPI

/// `os-keypairs`.
struct KeyPairHandlers: Sendable {
    private static let listing = Page.Listing(KeyPair.table, id: "name", isNewestFirst: false, limits: (1000, 1000))

    let context: Context

    var routes: [Route] {
        let rule = Rule.anybody("os_compute_api:os-keypairs")
        return [
            Route(.get, "/os-keypairs", rule, run: list),
            Route(.post, "/os-keypairs", rule, [201, .since(2)], run: create),
            Route(.post, "/os-keypairs", rule, .until(1), run: create),
            Route(.get, "/os-keypairs/{id}", rule, run: show),
            Route(.delete, "/os-keypairs/{id}", rule, .since(2), run: delete),
            Route(.delete, "/os-keypairs/{id}", rule, [202, .until(1)], run: delete),
        ]
    }

    /// Whose keys a request is about. Only administrators may name another user.
    private func owner(_ call: Call, _ named: String?) throws -> String {
        guard let named, named != call.userID else { return call.userID }
        guard call.isAdmin else { throw Fault.forbidden("os_compute_api:os-keypairs") }
        return try FieldOption.printableName.check(named, named: "user_id")
    }

    private func find(_ call: Call, of user: String, _ rows: SQLConnection) throws -> KeyPair {
        guard let key = try KeyPair.find(named: call["id"], of: user, in: rows) else {
            throw Fault.notFound("Keypair", call["id"])
        }
        return key
    }

    private func list(_ call: Call, _ query: KeyPairQuery) throws -> Paged<ListedKeyPairView> {
        let filter = Page.Filter("user_id = ?", [.text(try owner(call, query.owner.userID))])
        let page = try Page(call, Self.listing, query.page, query.order)
        let rows = try context.read { try page.rows(where: filter, in: $0) }
        let views = try rows.map { row in try ListedKeyPairView { $0.keypair = KeyPairView(try KeyPair(row)) } }
        return Paged(views, next: call.minor >= 35 ? page.marker(after: rows) : nil, call)
    }

    private func show(_ call: Call, _ query: KeyOwnerQuery) throws -> KeyPairDetailView {
        let key = try context.read { try find(call, of: owner(call, query.userID), $0) }
        var view = KeyPairDetailView()
        view.key = KeyPairView(key)
        view.id = key.number
        view.userID = key.userID
        view.createdAt = Moment(key.createdAt)
        return view
    }

    private func delete(_ call: Call, _ query: KeyOwnerQuery) throws -> NoContent {
        let user = try owner(call, query.userID)
        try context.write(locking: [.user(user)]) { try find(call, of: user, $0.rows).delete(in: $0.rows) }
        return .done
    }

    private func create(_ call: Call, _ request: CreateKeyPairRequest) throws -> CreatedKeyPairView {
        let user = try owner(call, request.userID)
        var view = CreatedKeyPairView()
        view.userID = user
        func generate() throws -> String {
            let generated = try KeyMaterial.generate(request.type, for: user)
            view.privateKey = generated.privateKey
            return generated.publicKey
        }
        let imported = try ImportedKey(request.publicKey ?? generate(), request.type)
        view.key = try context.write(locking: [.user(user)]) { change in
            guard try KeyPair.find(named: request.name, of: user, in: change.rows) == nil else {
                throw Fault.conflict("Key pair '\(request.name)' already exists.")
            }
            let used = try KeyPair.count(where: "user_id = ?", [.text(user)], in: change.rows)
            try Usage.require(.keyPairs, total: used + 1, in: call.caller?.project?.id ?? Quotas.defaults, change.rows)
            let key = KeyPair(
                id: ResourceID(change.newID()), number: try change.nextNumber(of: KeyPair.table), userID: user,
                name: request.name, kind: request.type, publicKey: imported.text, fingerprint: imported.fingerprint,
                createdAt: change.now)
            try key.insert(in: change.rows)
            return KeyPairView(key)
        }
        return view
    }
}

/// Names another user than the caller.
struct KeyOwnerQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field([.since(10), .emptyIsNil]) var userID: String?
}

/// `GET /os-keypairs`.
struct KeyPairQuery: Query {
    static let unknownMembers: UnknownMembers? = .refusedSince(75)

    @Field(.inline) var owner: KeyOwnerQuery
    @Field([.inline, .since(35)]) var page: PageQuery
    @Field([.inline, .since(35), .until(74)]) var order: SortQuery
}

/// A new key pair, with its private key if that has been generated.
struct CreatedKeyPairView: Document {
    static let envelope: Envelope = "keypair"

    @Field(.inline) var key: KeyPairView
    var userID = ""
    @Field(.omitsNil) var privateKey: String?
}

/// `GET /os-keypairs/{id}`.
struct KeyPairDetailView: Document {
    static let envelope: Envelope = "keypair"

    @Field(.inline) var key: KeyPairView
    var id = 0
    var userID = ""
    @Field var createdAt: Moment
    var deleted = false
    var deletedAt, updatedAt: Moment?
}

extension KeyPairView {
    init(_ key: KeyPair) {
        self.init()
        name = key.name
        publicKey = key.publicKey
        fingerprint = key.fingerprint
        type = key.kind
    }
}
