package import JSON
import PlatformKit

/// The bandwidth that a server's flavor allows a port. It is kept in the port's `binding:profile`.
package struct PortLimits: Codable, Equatable, Sendable {
    /// In kilobits for each second, and in kilobits.
    package struct Limit: Codable, Equatable, Sendable {
        package let rate: Int
        package let burst: Int?

        package init(rate: Int, burst: Int?) {
            self.rate = rate
            self.burst = burst
        }
    }

    /// As the guest sees them.
    package let ingress, egress: Limit?

    package static let maxKilobits = Int(UInt32.max)
    private static let key = "flavor_limits"

    package init(ingress: Limit?, egress: Limit?) {
        self.ingress = ingress
        self.egress = egress
    }

    package init?(profile: JSONValue?) {
        guard let value = profile?[Self.key],
            let limits = try? ValueDecoder.decode(Self.self, from: value, named: Self.key)
        else { return nil }
        self = limits
    }

    /// The profile with these limits or none; `nil` if it already is so.
    package static func profile(_ profile: JSONValue?, with limits: PortLimits?) -> JSONValue? {
        guard PortLimits(profile: profile) != limits else { return nil }
        var others: [JSONMember] = []
        if case .object(let members)? = profile { others = members.filter { $0.name != key } }
        return .object(others + (limits.map { [JSONMember(key, ValueEncoder.encode($0))] } ?? []))
    }
}
