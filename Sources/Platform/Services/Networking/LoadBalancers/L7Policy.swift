import PlatformKit
import SQL
import ServiceAPI

/// What a listener does with the requests that match all of some rules.
struct L7Policy: LoadBalancerPart {
    typealias Filters = PartFilters

    /// Each but `reject` has its target in a field of its own.
    enum Action: String, NeutronChoice {
        case prefix = "REDIRECT_PREFIX"
        case pool = "REDIRECT_TO_POOL"
        case url = "REDIRECT_TO_URL"
        case reject = "REJECT"

        fileprivate var targetName: String {
            switch self {
            case .prefix: "redirect_prefix"
            case .pool: "redirect_pool_id"
            case .url: "redirect_url"
            case .reject: "no target"
            }
        }
    }

    static let name = "l7policy"
    static let collection = "l7policies"
    static let title = "L7Policy"
    static let maxPerListener = 200
    /// Stands for the end of the list.
    private static let lastPosition = Int(Int32.max)

    @Field(.assignedID) var id: ResourceID<L7Policy>
    @Field(.inline) var basics: OctaviaAttributes
    @Field var loadbalancerID: ResourceID<LoadBalancer>
    @Field(.parentID) var listenerID: ResourceID<Listener>
    @Field(.writable) var action: Action
    @Field([.range(1...lastPosition, resetTo: lastPosition), .writable]) var position = lastPosition
    @Field([.clearable, .canonicalID, .writable]) var redirectPoolID: ResourceID<Pool>?
    @Field([.clearableText, .writable]) var redirectURL: String?
    @Field([.clearableText, .writable]) var redirectPrefix: String?
    @Field(["redirect_http_code", .range(301...308), .writable]) var redirectStatus: Int?
    @Field(["redirect_pool", .nestedRequest]) var requestedPool: Pool.Nested?
    @Field(["rules", .nestedRequest, .entries(upTo: L7Rule.maxPerPolicy)]) var requestedRules: [L7Rule] = []
    @Field(.computed) var rules: [Child<L7Rule>] = []

    var requestedCertificates: [CertificateReference] { requestedPool?.first?.requestedCertificates ?? [] }

    /// The targets that are not null, and whether the request has named them.
    private var targets: [(action: Action, isGiven: Bool)] {
        var targets: [(action: Action, isGiven: Bool)] = []
        if redirectPoolID != nil { targets.append((.pool, $redirectPoolID.isGiven)) }
        if redirectURL != nil { targets.append((.url, $redirectURL.isGiven)) }
        if redirectPrefix != nil { targets.append((.prefix, $redirectPrefix.isGiven)) }
        return targets
    }

    static func prepare(_ policy: inout L7Policy, _ tx: Transaction) throws {
        let listener = try tx.owned(Listener.self, policy.$listenerID.required("listener_id"))
        let balancer = try policy.join(listener.loadbalancerID, tx)
        guard listener.readsHTTP else {
            throw Fault.invalid("An L7 policy needs an HTTP or TERMINATED_HTTPS listener.")
        }
        guard try tx.count("l7policy", "listener_id = ?", listener.id) < maxPerListener else {
            throw Fault.conflict("A listener has at most \(maxPerListener) L7 policies.")
        }
        if let pool = policy.requestedPool { policy.redirectPoolID = try Pool.resolve(pool, in: balancer.id, tx) }
        try policy.settleAction(on: listener, tx)
        try policy.place(tx)
    }

    static func created(_ policy: L7Policy, _ tx: Transaction) throws {
        for rule in policy.requestedRules { try tx.create(L7Rule.self, rule) { $0.l7policyID = policy.id } }
    }

    /// A new target alone also changes the action, and a new action drops the old target.
    static func update(_ policy: inout L7Policy, from old: L7Policy, _ tx: Transaction) throws {
        let named = policy.targets.filter(\.isGiven).map(\.action)
        if !policy.$action.isGiven, named.count == 1 { policy.action = named[0] }
        let kept = named + [policy.action]
        if !kept.contains(.pool) { policy.redirectPoolID = nil }
        if !kept.contains(.url) { policy.redirectURL = nil }
        if !kept.contains(.prefix) { policy.redirectPrefix = nil }
        try policy.settleAction(on: tx.get(Listener.self, policy.listenerID), tx)
        guard policy.position != old.position else { return }
        try old.vacate(tx)
        try policy.place(tx)
        // The move may have changed the stored position, also where the new one equals the old.
        try tx.rows.run(
            "UPDATE l7policy SET position = ? WHERE id = ?", [.integer(Int64(policy.position)), policy.id.sql])
    }

    static func delete(_ policy: L7Policy, _ tx: Transaction) throws {
        try tx.deleteAll(L7Rule.self, "l7policy_id = ?", policy.id)
        try policy.vacate(tx)
    }

    static func complete(_ policy: inout L7Policy, _ tx: Transaction) throws {
        policy.rules = try L7Rule.children(by: "l7policy_id", policy.id, tx)
    }

    private mutating func settleAction(on listener: Listener, _ tx: Transaction) throws {
        guard targets.map(\.action) == (action == .reject ? [] : [action]) else {
            throw Fault.invalid("The action \(action.rawValue) takes \(action.targetName), and nothing else.")
        }
        if let redirectPoolID { try listener.checkPool(redirectPoolID, tx) }
        guard let url = redirectURL ?? redirectPrefix else {
            redirectStatus = nil
            return
        }
        guard url.hasPrefix("http://") || url.hasPrefix("https://"), url.isURLText else {
            throw Fault.invalid(
                "\(action.targetName) is an http or https URL, with only ASCII characters and no spaces.")
        }
        let status = redirectStatus ?? 302
        guard [301, 302, 303, 307, 308].contains(status) else {
            throw Fault.invalid("redirect_http_code is 301, 302, 303, 307 or 308.")
        }
        redirectStatus = status
    }

    /// Positions count from 1 without gaps.
    private mutating func place(_ tx: Transaction) throws {
        position = min(position, try tx.count("l7policy", "listener_id = ? AND id <> ?", listenerID, id) + 1)
        try tx.rows.run(
            "UPDATE l7policy SET position = position + 1 WHERE listener_id = ? AND position >= ?",
            [listenerID.sql, .integer(Int64(position))])
    }

    private func vacate(_ tx: Transaction) throws {
        try tx.rows.run(
            "UPDATE l7policy SET position = position - 1 WHERE listener_id = ? AND position > ?",
            [listenerID.sql, .integer(Int64(position))])
    }
}
