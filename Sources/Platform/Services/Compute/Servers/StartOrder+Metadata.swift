import PlatformKit
import ServiceAPI

/// The metadata with which an owner orders the starts of servers.
extension StartOrder {
    private static let rankKey = "ringfort:start_order"
    private static let delayKey = "ringfort:start_delay"
    private static let ranges = [rankKey: 1...99, delayKey: 0...600]
    private static let defaultRank = 50
    /// Seconds for a server that others wait for: a database, or one with a rank below the default.
    private static let bootSeconds = 30

    init(project: String, metadata: [String: String]) {
        let owner = DatabaseProject.owner(of: project)
        let rank = owner == nil ? Self.value(Self.rankKey, in: metadata) ?? Self.defaultRank : 0
        let delay = Self.value(Self.delayKey, in: metadata) ?? (rank < Self.defaultRank ? Self.bootSeconds : 0)
        self.init(project: owner ?? project, rank: rank, delaySeconds: delay)
    }

    static func check(_ metadata: [String: String]) throws {
        for (key, range) in ranges where metadata[key] != nil && value(key, in: metadata) == nil {
            throw Fault.invalid(
                "The metadata \(key) is a whole number from \(range.lowerBound) to \(range.upperBound).")
        }
    }

    private static func value(_ key: String, in metadata: [String: String]) -> Int? {
        metadata[key].flatMap { Int($0) }.flatMap { ranges[key]?.contains($0) == true ? $0 : nil }
    }
}
