import PlatformKit
import SQL
import ServiceAPI

/// A move of a server to another host or flavor. In placement it holds the claim on the source until the move is final.
struct Migration: Record {
    enum Kind: String, FieldChoice {
        case migration, resize, evacuation
        case live = "live-migration"
    }

    enum Status: String, FieldChoice {
        case accepted, migrating, preparing, running, cancelling
        case finished, confirmed, reverted, completed, done, cancelled, error
    }

    static let table = "server_migration"

    let id: MigrationID
    let number: Int
    let serverID: ServerID
    let projectID, userID: String
    let kind: Kind
    var status = Status.accepted
    let source: String?
    var destination: String?
    let oldFlavor, newFlavor: Flavor
    let wasStopped: Bool
    /// Whether the server's row names the destination and the new flavor.
    var hasSwitched = false
    let createdAt: Int64
    var updatedAt: Int64
    /// Set from its failure until `MigrationRetry` has looked at it, if any host would have done.
    var mayRetry: Bool?

    var isLiveAndRunning: Bool { kind == .live && [.accepted, .preparing, .running, .cancelling].contains(status) }
}

typealias MigrationID = ResourceID<Migration>
