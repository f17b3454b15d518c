import Daemon
import Glibc

/// The certificates in `certs/CAs`, and the node's own, which it trusts beside the system's when it calls servers.
package struct MinIOAuthorities {
    private let bundle: [UInt8]?

    private static let variable = "SSL_CERT_FILE"

    /// Call it before there are threads.
    init(in folders: [String]) {
        bundle = AuthorityBundle.text(adding: folders.flatMap { [$0 + "/CAs", $0 + "/public.crt"] })
        // Other threads may read the environment while a value changes, but not while a name is added.
        if bundle != nil { setenv(Self.variable, "/etc/ssl/certs/ca-certificates.crt", 0) }
    }

    /// Call it before the first client is made.
    package func trust(in directory: ClusterDirectory) throws {
        guard let bundle else { return }
        let path = directory.file("ca-trusted.pem")
        try AtomicFile.update(bundle, at: path, usesReserve: false)
        setenv(Self.variable, path, 1)
    }
}
