import JSON
package import PlatformKit

/// The limits that Documentation/guides/databases.md lists.
package enum DatabaseLimits {
    package static let page = 1000
    /// Databases, users or grants in one request, and address ranges of one instance.
    package static let listItems = 100
    package static let guestPage = 200
    package static let replicas = 10
    package static let volumeSize = 16384
    package static let configurationGroups = 100
    package static let failedInstances = 100
    /// Requests of one project that wait for guests at the same time, on one node.
    package static let guestRequests = 6
    /// The same for all projects: fewer than there are request threads.
    package static let allGuestRequests = 12
    package static let publishedLogBytes = 1 << 20
    /// For how many days the log is archived.
    package static let (defaultArchiveDays, maxArchiveDays) = (7, 35)

    /// Whether a text has no control characters.
    package static func isPlain(_ text: String) -> Bool {
        !text.unicodeScalars.contains { $0.value < 32 || (127..<160).contains($0.value) }
    }
}

/// A project's quotas in the database service.
package struct DatabaseLimitsView: Document {
    package static let envelope: Envelope = "limit"

    package var verb = "ABSOLUTE"
    package var maxBackups = 0
    package var maxInstances = 0
    package var maxRAM = 0
    package var maxVolumes = 0

    package init() {}
}

extension FieldOption {
    package static let troveName: Self = [
        .length(1...255),
        .require(String.self, "It must not be blank or have control characters.") { text in
            DatabaseLimits.isPlain(text) && !text.allSatisfy(\.isWhitespace)
        },
    ]
    package static let troveDescription = maxLength(512)
    package static let troveList: Self = [.ignoresNull, .maxCount(DatabaseLimits.listItems)]
    package static let trovePassword = require(String.self, "It must have 1 to 256 bytes and no control characters.") {
        (1...256).contains($0.utf8.count) && DatabaseLimits.isPlain($0)
    }
}
