package import JSON
package import PlatformKit

/// The bandwidth that a server's flavor allows a port. It is kept in the port's `binding:profile`.
package struct PortLimits: Document, Equatable {
    /// In kilobits for each second, and in kilobits.
    package struct Limit: Document, Equatable {
        @Field package var rate: Int
        package var burst: Int?

        package init() {}

        package init(rate: Int, burst: Int?) {
            self.init()
            self.rate = rate
            self.burst = burst
        }
    }

    /// As the guest sees them.
    package var ingress, egress: Limit?

    package static let maxKilobits = Int(UInt32.max)
    private static let key = "flavor_limits"

    package init() {}

    package init(ingress: Limit?, egress: Limit?) {
        self.init()
        self.ingress = ingress
        self.egress = egress
    }

    package init?(profile: JSONValue?) {
        guard let value = profile?[Self.key],
            let limits = try? Self(json: value, Coding(.stored))
        else { return nil }
        self = limits
    }

    /// The profile with these limits or none; `nil` if it already is so.
    package static func profile(_ profile: JSONValue?, with limits: PortLimits?) -> JSONValue? {
        guard PortLimits(profile: profile) != limits else { return nil }
        var others: [JSONMember] = []
        if case .object(let members)? = profile { others = members.filter { $0.name != key } }
        return .object(others + (limits.map { [JSONMember(key, $0.stored)] } ?? []))
    }
}
