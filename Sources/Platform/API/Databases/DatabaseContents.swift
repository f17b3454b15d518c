package import PlatformKit

// The API and the guest's agent have the same documents. Each engine has its own rules for names.

/// A database in an instance, in a list or a grant.
package struct DatabaseName: Document, Hashable {
    package static let envelope: Envelope = "database"

    @Field package var name: String

    package init() {}
    package init(name: String) { self.name = name }
}

/// A database to create.
package struct NewDatabase: Document {
    package static let envelope: Envelope = "database"

    @Field package var name: String
    @Field(.troveName) package var characterSet: String?
    @Field(.troveName) package var collate: String?

    package init() {}
}

/// A user to create, or one with a new password.
package struct NewDatabaseUser: Document {
    package static let envelope: Envelope = "user"

    @Field package var name: String
    @Field([.ignoresNull, .troveName]) package var host = DatabaseUserView.anyHost
    @Field(.trovePassword) package var password: String
    @Field(.troveList) package var databases: [DatabaseName] = []

    package init() {}
}

/// A user of an instance, with its grants.
package struct DatabaseUserView: Document {
    package static let envelope: Envelope = "user"
    package static let anyHost = "%"

    @Field package var name: String
    package var host = anyHost
    package var databases: [DatabaseName] = []

    package init() {}

    /// How paths and markers name it.
    package var pathName: String { "\(name)@\(host)" }
}
