import HAProxy
import PlatformKit
import ServiceAPI

/// The members that a listener's connections go to.
struct Pool: LoadBalancerPart {
    /// A pool within the request for a listener or policy.
    typealias Nested = Either<Pool, Named>

    /// Refers to another pool of the load balancer, which may be in the same request.
    struct Named: Document {
        @Field(.resettableText) var name: String
    }

    /// Also by the listener whose default it is, and by its health monitor.
    struct Filters: Query {
        @Field(.inline) var part: PartFilters
        var listenerID: [ResourceID<Listener>] = []
        var healthmonitorID: [ResourceID<HealthMonitor>] = []
    }

    static let name = "pool"
    static let title = "Pool"

    @Field(.assignedID) var id: ResourceID<Pool>
    @Field(.inline) var basics: OctaviaAttributes
    @Field(.parentID) var loadbalancerID: ResourceID<LoadBalancer>
    @Field([.canonicalID, .fixed, .transient]) var listenerID: ResourceID<Listener>?
    @Field(.protocolName(among: BalancerPlan.Pool.Transport.allCases.map(\.rawValue)))
    var `protocol`: BalancerPlan.Pool.Transport
    @Field(["lb_algorithm", .writable]) var algorithm: BalancerPlan.Pool.Algorithm
    @Field([.clearable, .writable]) var sessionPersistence: SessionPersistence?
    @Field([.nullIsFalse, .writable]) var tlsEnabled = false
    @Field(["tls_container_ref", .clearableText, .writable]) var identityRef: String?
    @Field(["ca_tls_container_ref", .clearableText, .writable]) var authoritiesRef: String?
    @Field(["crl_container_ref", .clearableText, .writable]) var revocationsRef: String?
    @Field(.inline) var tls: TLSSettings
    @Field(["members", .nestedRequest, .entries(upTo: Member.maxPerPool)]) var requestedMembers: [Member] = []
    @Field(.computed) var members: [Child<Member>] = []
    /// Only in a request, and in the response to the creation of a load balancer.
    @Field([.fixed, .unstored, .omitsNil]) var healthmonitor: HealthMonitor?
    @Field(.computed) var healthmonitorID: ResourceID<HealthMonitor>?
    @Field(.computed) var listeners: [PartReference<Listener>] = []
    @Field(.computed) var loadbalancers: [PartReference<LoadBalancer>] = []

    var requestedCertificates: [CertificateReference] {
        CertificateReference.all(identities: [identityRef], authorities: authoritiesRef, revocations: revocationsRef)
    }

    /// Creates or finds it.
    static func resolve(_ nested: Nested, in balancer: LoadBalancer.ID, _ tx: Transaction) throws -> ID {
        switch nested {
        case .first(let request): return try tx.create(Self.self, request) { $0.loadbalancerID = balancer }.id
        case .second(let named):
            guard let pool = try tx.first(Self.self, "loadbalancer_id = ? AND name = ?", balancer, named.name) else {
                throw InvalidField(.missing("protocol"))
            }
            return pool.id
        }
    }

    static func prepare(_ pool: inout Pool, _ tx: Transaction) throws {
        let listener = try pool.listenerID.map { try tx.owned(Listener.self, $0) }
        guard let id = pool.$loadbalancerID.ifGiven ?? listener?.loadbalancerID else {
            throw Fault.invalid("Must provide at least one of: loadbalancer_id, listener_id")
        }
        try pool.join(id, tx)
        try pool.settle(tx)
        guard try tx.count("pool", "loadbalancer_id = ?", id) < LoadBalancer.maxListeners else {
            throw Fault.conflict("A load balancer has at most \(LoadBalancer.maxListeners) pools.")
        }
        guard listener?.defaultPoolID == nil else { throw Fault.conflict("The listener already has a pool.") }
    }

    static func created(_ pool: Pool, _ tx: Transaction) throws {
        if let listener = try tx.find(Listener.self, pool.listenerID) {
            try tx.update(Listener.self, listener, Listener { $0.defaultPoolID = pool.id })
        }
        for member in pool.requestedMembers { try tx.create(Member.self, member) { $0.poolID = pool.id } }
        if let monitor = pool.healthmonitor { try tx.create(HealthMonitor.self, monitor) { $0.poolID = pool.id } }
    }

    static func update(_ pool: inout Pool, from old: Pool, _ tx: Transaction) throws { try pool.settle(tx) }

    static func delete(_ pool: Pool, _ tx: Transaction) throws {
        if let policy = try tx.first(L7Policy.self, "redirect_pool_id = ?", pool.id) {
            throw inUse(pool.id, by: "L7 policy \(policy.id)")
        }
        try tx.deleteAll(HealthMonitor.self, "pool_id = ?", pool.id)
        try tx.deleteAll(Member.self, "pool_id = ?", pool.id)
        for listener in try tx.all(Listener.self, "default_pool_id = ?", pool.id) {
            try tx.set(Listener.self, listener) { $0.defaultPoolID = nil }
        }
    }

    static func complete(_ pool: inout Pool, _ tx: Transaction) throws {
        let listeners = try tx.texts(
            """
            SELECT id FROM listener WHERE loadbalancer_id = ?2 AND (default_pool_id = ?1
            OR id IN (SELECT listener_id FROM l7policy WHERE redirect_pool_id = ?1)) ORDER BY created_at, id
            """, pool.id, pool.loadbalancerID)
        let monitors = try tx.texts("SELECT id FROM healthmonitor WHERE pool_id = ?", pool.id)
        pool.sessionPersistence = pool.sessionPersistence?.view
        pool.loadbalancers = [PartReference(id: pool.loadbalancerID)]
        pool.listeners = listeners.map { PartReference(id: ResourceID($0)) }
        pool.members = try Member.children(by: "pool_id", pool.id, tx)
        pool.healthmonitorID = monitors.first.map { ResourceID($0) }
    }

    static func conditions(_ filters: Filters, _ tx: Transaction) -> [Condition?] {
        filters.part.conditions + [
            matching("id IN (SELECT default_pool_id FROM listener WHERE id IN (?))", filters.listenerID),
            matching("id IN (SELECT pool_id FROM healthmonitor WHERE id IN (?))", filters.healthmonitorID),
        ]
    }

    /// Checks the settings that can change.
    private mutating func settle(_ tx: Transaction) throws {
        let persistence = sessionPersistence?.type
        guard (persistence == .applicationCookie) == (sessionPersistence?.cookieName != nil) else {
            throw Fault.invalid("The session persistence APP_COOKIE needs a cookie_name, and no other type has one.")
        }
        if self.protocol == .udp, tlsEnabled || persistence == .ownCookie || persistence == .applicationCookie {
            throw Fault.invalid("A UDP pool has no cookies and no TLS.")
        }
        guard revocationsRef == nil || authoritiesRef != nil else {
            throw Fault.invalid("A revocation list needs ca_tls_container_ref.")
        }
        try tls.settle(for: requestedCertificates, tx)
    }
}

/// How a client keeps reaching the same member. It is stored without its nulls.
struct SessionPersistence: RowDocument {
    /// What a client is recognized by.
    enum Kind: String, NeutronChoice {
        case sourceAddress = "SOURCE_IP"
        case ownCookie = "HTTP_COOKIE"
        case applicationCookie = "APP_COOKIE"
    }

    @Field(.writable) var type: Kind
    @Field([.httpToken, .ignoresNull, .omitsUnset, .writable]) var cookieName: String?
    @Field([.ignoresNull, .omitsUnset, .writable]) var persistenceTimeout: Null
    @Field([.ignoresNull, .omitsUnset, .writable]) var persistenceGranularity: Null

    /// With every member.
    fileprivate var view: Self {
        var view = self
        view.cookieName = cookieName
        view.persistenceTimeout = Null()
        view.persistenceGranularity = Null()
        return view
    }
}
