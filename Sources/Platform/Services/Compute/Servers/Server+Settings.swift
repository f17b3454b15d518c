import PlatformKit
import SQL
import ServiceAPI

/// What the requests to create, update and rebuild a server change in the same way.
extension Server {
    mutating func apply(_ settings: ServerSettings) {
        hostname = settings.hostname ?? hostname
        accessV4 = settings.accessV4 ?? accessV4
        accessV6 = settings.accessV6 ?? accessV6
        diskConfig = settings.diskConfig ?? diskConfig
        settings.$description.apply(to: &description)
    }

    /// Returns the administrator's password.
    mutating func apply(_ guest: GuestSettings, in rows: SQLConnection) throws -> String {
        if let items = guest.metadata {
            try Usage.require(.metadataItems, total: items.count, in: projectID, rows)
            try StartOrder.check(items)
            metadata = items
        }
        let password = guest.adminPass ?? Self.randomPassword()
        adminPass = password
        return password
    }

    /// Copies one of a user's public keys, or with `nil` removes the server's.
    mutating func useKey(named name: String?, of user: String, in rows: SQLConnection) throws {
        let key = try name.flatMap { try KeyPair.find(named: $0, of: user, in: rows) }
        guard name == nil || key != nil else { throw Fault.invalid("Invalid key_name provided.") }
        keyName = key?.name
        keyType = key?.kind.rawValue
        publicKey = key?.publicKey
    }
}
