import JSON
package import PlatformKit

// Limits that many of the compute API's requests have.
extension FieldOption {
    /// Up to 255 characters, without white space at either end.
    package static let printableName: FieldOption = [printable, .length(1...255)]

    package static func int32(min: Int = 0) -> FieldOption { .range(min...Int(Int32.max)) }

    private static let printable = require(
        String.self, "It must be printable, not empty, and not begin or end with a space."
    ) { text in
        guard let first = text.first, let last = text.last, !first.isWhitespace, !last.isWhitespace else {
            return false
        }
        return !text.unicodeScalars.contains { $0.properties.generalCategory == .control }
    }
}
