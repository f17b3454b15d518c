import JSON
package import PlatformKit

/// What the placement API accepts as amounts and names.
package enum PlacementLimits {
    /// The largest amount or total.
    package static let maxAmount = Int(Int32.max)

    /// Whether a name consists of capitals, digits and underscores.
    package static func isWellFormed(_ name: String) -> Bool {
        (1...255).contains(name.utf8.count) && name.utf8.allSatisfy { $0 &- 65 < 26 || $0 &- 48 < 10 || $0 == 95 }
    }
}

extension ResourceID {
    /// The canonical form of a UUID, which placement's clients may give without hyphens.
    package func canonicalUUID() throws -> Self {
        var digits = Array(text.lowercased())
        if digits.count == 32 { for index in [20, 16, 12, 8] { digits.insert("-", at: index) } }
        guard UUIDText.isOne(String(digits)) else { throw Fault.invalid("'\(text.prefix(100))' is not a valid UUID.") }
        return Self(String(digits))
    }
}

extension FieldOption {
    package static let placementName = length(1...255)
    package static let placementAmount = range(1...PlacementLimits.maxAmount)
    package static let providerUUID = convert(ProviderID.self) { try $0.canonicalUUID() }
    /// For a dictionary.
    package static let hasMembers = require(
        [String: Ignored].self, "It does not have enough properties.", keywords: ["minProperties": 1]
    ) { !$0.isEmpty }
}
