// The enums with values, as they travel from a control node to a host.

extension BalancerAssignment: Codable {
    package init(from decoder: any Decoder) throws {
        self = try BalancerPlan?(from: decoder).map(Self.plan) ?? .unchanged
    }

    package func encode(to encoder: any Encoder) throws {
        guard case .plan(let plan) = self else { return try BalancerPlan?.none.encode(to: encoder) }
        try plan.encode(to: encoder)
    }
}

extension BalancerPlan.Policy.Action: Codable {
    private struct Fields: Codable {
        var pool, location: String?
        var isPrefix = false
        var status = 0
    }

    package init(from decoder: any Decoder) throws {
        let fields = try Fields(from: decoder)
        let redirect = fields.location.map { Self.redirect($0, isPrefix: fields.isPrefix, status: fields.status) }
        self = fields.pool.map(Self.pool) ?? redirect ?? .reject
    }

    package func encode(to encoder: any Encoder) throws {
        let fields =
            switch self {
            case .reject: Fields()
            case .pool(let id): Fields(pool: id)
            case .redirect(let location, let isPrefix, let status):
                Fields(location: location, isPrefix: isPrefix, status: status)
            }
        try fields.encode(to: encoder)
    }
}

extension BalancerPlan.Pool.Persistence: Codable {
    private struct Fields: Codable {
        var usesCookie = true
        var cookie: String?
    }

    package init(from decoder: any Decoder) throws {
        let fields = try Fields(from: decoder)
        self = fields.cookie.map(Self.applicationCookie) ?? (fields.usesCookie ? .ownCookie : .sourceAddress)
    }

    package func encode(to encoder: any Encoder) throws {
        let fields =
            switch self {
            case .sourceAddress: Fields(usesCookie: false)
            case .ownCookie: Fields()
            case .applicationCookie(let name): Fields(cookie: name)
            }
        try fields.encode(to: encoder)
    }
}
