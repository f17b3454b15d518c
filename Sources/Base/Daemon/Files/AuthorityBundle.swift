import Glibc

/// The certificate authorities that this machine trusts, together with further ones, as one PEM file.
package enum AuthorityBundle {
    /// What is trusted without `SSL_CERT_FILE`.
    package static let systemFile = "/etc/ssl/certs/ca-certificates.crt"

    private static let maxBytes = 16 << 20
    private static let pemStart = "-----BEGIN CERTIFICATE-----".utf8

    /// Returns false, and writes nothing, if there is no certificate to add.
    ///
    /// - Parameter paths: PEM files, or folders of them, such as MinIO's `certs/CAs`. They need not exist.
    package static func write(adding paths: [String], to path: String) throws(FileError) -> Bool {
        guard let text = text(adding: paths) else { return false }
        try AtomicFile.update(text, at: path, usesReserve: false)
        return true
    }

    /// `nil` if there is no certificate to add. Files that cannot be read are passed over, as MinIO and `mc` do.
    package static func text(adding paths: [String]) -> [UInt8]? {
        let files = paths.flatMap { path in
            (try? DirectoryListing.names(in: path))?.sorted().map { "\(path)/\($0)" } ?? [path]
        }
        let added = files.compactMap(certificates)
        guard !added.isEmpty else { return nil }
        let machine = getenv("SSL_CERT_FILE").map { String(cString: $0) } ?? systemFile
        return Array(([certificates(in: machine) ?? []] + added).joined())
    }

    /// Only the certificates, because the file may also hold a private key.
    private static func certificates(in file: String) -> [UInt8]? {
        guard let text = try? AtomicFile.read(file, limit: maxBytes) else { return nil }
        var kept: [UInt8] = []
        var isInside = false
        for line in text.split(separator: UInt8(ascii: "\n")) {
            isInside = isInside || line.starts(with: pemStart)
            if isInside { kept += line + [UInt8(ascii: "\n")] }
            if line.starts(with: "-----END".utf8) { isInside = false }
        }
        return kept.isEmpty ? nil : kept
    }
}
