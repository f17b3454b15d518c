import ArgumentParser
import Glibc

/// What clients are to speak, as it is typed.
package struct ClientEncryptionOptions: ParsableArguments {
    @Flag(
        inversion: .prefixedNo,
        help: ArgumentHelp(
            "Serve clients over HTTPS, or go back to HTTP.",
            discussion: """
                --tls alone uses a certificate from the cluster's own certificate authority. Clients must trust DIR/ca.pem; \
                credentials.env points them to it.
                """))
    var tls: Bool?

    @Option(
        help: ArgumentHelp(
            "Serve HTTPS with this certificate chain, a PEM file.",
            discussion: "The file is reloaded when it changes.", valueName: "file"))
    var tlsCert: String?

    @Option(help: ArgumentHelp("The certificate's private key (default: in the --tls-cert file).", valueName: "file"))
    var tlsKey: String?

    func validate() throws {
        guard tlsKey == nil || tlsCert != nil else { throw ValidationError("--tls-key requires --tls-cert") }
        guard tls != false || tlsCert == nil else {
            throw ValidationError("--no-tls and --tls-cert exclude each other")
        }
    }

    /// `nil` when nothing was said.
    var chosen: ClientEncryption? {
        if let tlsCert {
            return .files(certificate: Self.absolute(tlsCert), key: Self.absolute(tlsKey ?? tlsCert))
        }
        return tls.map { $0 ? .own : .none }
    }

    /// The next start may be from another folder. Links stay, since renewed certificates often come as another target.
    static func absolute(_ path: String) -> String {
        guard !path.hasPrefix("/"), let folder = getcwd(nil, 0) else { return path }
        defer { free(folder) }
        return String(cString: folder) + "/" + path
    }
}
