import Addressing
import Encoding
package import PlatformKit

/// The sizes that requests about servers may have.
package enum ServerLimits {
    /// Of a list or a dictionary that no quota limits.
    package static let maxItems = 1000
    /// From `vda` to `vdy`.
    package static let maxDisks = 25
    package static let maxInterfaces = 16
    package static let maxSecurityGroups = 50
    package static let maxTags = 50
    package static let maxHints = 100

    /// Decodes Base64 that may be wrapped into lines.
    package static func bytes(ofUserData text: String) -> [UInt8]? {
        ByteText.bytes(base64: text.utf8.filter { $0 != 10 && $0 != 13 })
    }
}

extension FieldOption {
    /// Also for extra specs and the metadata of aggregates.
    package static let serverMetadata: Self = [
        maxCount(ServerLimits.maxItems).otherwise(Fault(403, "There can be at most \(ServerLimits.maxItems) items.")),
        .keys([.length(1...255), .word(or: "-_:. ")]), .each(.text),
    ]

    /// Of a server or one of its devices.
    package static let serverTag: Self = [
        .length(1...60),
        .require(String.self, "It must not contain '/' or ','.") { tag in !"/,".utf8.contains { tag.utf8.contains($0) }
        },
    ]

    /// Sorted, and without duplicates.
    package static let serverTags: Self = [
        .maxCount(ServerLimits.maxTags), .each(.serverTag), .convert([String].self) { Set($0).sorted() },
    ]

    /// A query parameter that is true if it has no value.
    package static let computeFlag = convert(String.self) { $0.isEmpty ? "true" : $0 }

    /// An IP address of version 4 or 6, or of either, in its canonical form.
    package static func computeAddress(version: Int? = nil) -> Self {
        convert(String.self) { text in
            guard let address = IPAddress(text), version == nil || address.version == version else {
                throw InvalidField("It is not an IP address.")
            }
            return address.description
        }
    }

    package static let serverUserData: Self = [
        .maxLength(65535), .require(String.self, "It is not Base64.") { ServerLimits.bytes(ofUserData: $0) != nil },
    ]

    /// A DNS label or, from 2.94 on, several with dots between them.
    package static let serverHostname: Self = [
        .text, .during(1...93, .word(or: "-")), .word(or: "-."),
        .require(String.self, "Each label must have 1 to 63 letters, digits and inner hyphens.") { text in
            text.split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
                (1...63).contains(label.utf8.count) && label.first != "-" && label.last != "-"
            }
        },
    ]

    package static let blockDeviceMappings: Self = [.maxCount(ServerLimits.maxDisks), .each(.dropsEmptyMembers)]
}
