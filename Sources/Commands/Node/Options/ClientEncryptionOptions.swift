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
            return .files(certificate: absolutePath(tlsCert), key: absolutePath(tlsKey ?? tlsCert))
        }
        return tls.map { $0 ? .own : .none }
    }
}
