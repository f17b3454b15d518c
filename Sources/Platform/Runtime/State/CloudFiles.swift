package import Identity
package import LocalNode

/// Where the services keep their tables and keys in a data directory.
package enum CloudFiles {
    /// `DIR/cloud`
    package static func directory(_ directory: ClusterDirectory) -> String { directory.file("cloud") }

    /// Where the tables of a service are: in a file, or in a schema of their own on a server.
    package static func database(of service: String, _ directory: ClusterDirectory, server: String?) -> String {
        server.map { "\($0)#\(service)" } ?? "\(Self.directory(directory))/\(service).db"
    }

    /// Where the keys of tokens are.
    package static func keys(_ directory: ClusterDirectory) -> KeyDirectory {
        KeyDirectory("\(Self.directory(directory))/fernet-keys", files: directory.secretFiles)
    }

    /// Where the keys are that secrets are sealed with in the database.
    package static func secrets(_ directory: ClusterDirectory) -> KeyDirectory {
        KeyDirectory("\(Self.directory(directory))/credential-keys", files: directory.secretFiles)
    }
}
