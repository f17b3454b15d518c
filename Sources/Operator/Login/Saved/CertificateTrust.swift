import Access
import CCrypto
import Daemon
import Encoding
import Glibc
import HTTPClient

/// Decides, before a password is sent, which certificates a login trusts.
package struct CertificateTrust {
    let url: HTTPURL
    let log: ProgressLog
    var allowsHTTP = false

    private static let maxFileBytes = 1 << 20
    private static let filePrefix = "trusted-"

    /// Returns the certificates as PEM, or `nil` for the system's.
    ///
    /// - Parameter knownFile: what an earlier login to this URL has trusted.
    func establish(authorityFile: String?, fingerprint: String?, knownFile: String?) throws -> [UInt8]? {
        let expected = try fingerprint.map(Self.digest)
        let authority = try authorityFile.map(Self.read)
        guard url.isTLS else {
            guard expected == nil, authority == nil else {
                throw LaunchError("--fingerprint and --ca-file need an https URL")
            }
            guard allowsHTTP || AddressRange.isLoopback(url.host) else {
                throw LaunchError("with http, the password would be sent unencrypted. Use https, or pass --allow-http")
            }
            log.step("Warning: with http, the password and all requests are sent unencrypted")
            return nil
        }
        // The certificate can only be read over a direct connection.
        if expected == nil, ProxySettings.environment.proxy(for: url) != nil { return authority }
        let presented = try StreamConnection.certificates(of: url, caFile: nil)
        log.step("The certificate of \(url.authority) has the SHA-256 fingerprint")
        log.step("  " + Self.text(of: presented.digest))
        if let digest = presented.authorityDigest {
            log.step("The key of its authority, which stays the same when the certificate is renewed, has")
            log.step("  " + Self.text(of: digest))
        }
        guard expected == nil || expected == presented.digest || expected == presented.authorityDigest else {
            throw LaunchError("the certificate does not match --fingerprint; nothing was sent")
        }
        if authority != nil || presented.isTrusted { return authority }
        if let knownFile, let known = try? Self.read(knownFile) {
            if try StreamConnection.certificates(of: url, caFile: knownFile).isTrusted { return known }
            log.step("Warning: the certificate has changed since the last login")
        }
        if expected == nil {
            guard Prompt.isInteractive else {
                throw LaunchError("this machine does not trust the certificate; pass --ca-file or --fingerprint")
            }
            try Prompt.confirm("This machine does not trust it. Is that the cloud's fingerprint?")
        }
        if presented.chain.count == 1 {
            log.step("Only this certificate is trusted. For a login that outlasts it, pass --ca-file")
        }
        // The handshake has proved that the whole chain comes from the holder of the accepted certificate.
        return Array(presented.chain.joined())
    }

    /// Returns the file's path. It is named after its contents, so a login that fails overwrites nothing.
    static func save(_ certificates: [UInt8], in directory: String) throws -> String {
        var digest = [UInt8](repeating: 0, count: Int(SHA256_DIGEST_LENGTH))
        SHA256(certificates, certificates.count, &digest)
        let name = String(decoding: ByteText.hex(digest).prefix(16), as: UTF8.self)
        let path = "\(directory)/\(filePrefix)\(name).pem"
        try AtomicFile.write(certificates, to: path, mode: 0o600)
        return path
    }

    /// Removes those of these files that `save` has written and no login uses. One that cannot be read may use any.
    static func removeUnused(_ paths: [String?]) {
        guard let used = try? SavedLogin.names.map({ try SavedLogin.named($0).caFile }) else { return }
        for case let path? in paths where !used.contains(path) && path.contains("/ringfort/\(filePrefix)") {
            unlink(path)
        }
    }

    package static func read(_ path: String) throws -> [UInt8] {
        let bytes = SavedText.utf8(try InputFile.read(path, limit: maxFileBytes))
        guard String(decoding: bytes, as: UTF8.self).contains("-----BEGIN CERTIFICATE-----") else {
            throw LaunchError("\(path) has no certificate in PEM format")
        }
        return bytes
    }

    /// Takes what OpenSSL and browsers show.
    private static func digest(_ text: String) throws -> [UInt8] {
        let value = text.lowercased().trimmingPrefix("sha256").trimmingPrefix(" fingerprint=")
        guard let bytes = ByteText.bytes(hex: value.filter { $0 != ":" && !$0.isWhitespace }.utf8), bytes.count == 32
        else { throw LaunchError("--fingerprint takes a SHA-256 fingerprint: 64 hex digits, with or without colons") }
        return bytes
    }

    private static func text(of digest: [UInt8]) -> String {
        digest.map { String(decoding: ByteText.hex([$0]), as: UTF8.self).uppercased() }.joined(separator: ":")
    }
}
