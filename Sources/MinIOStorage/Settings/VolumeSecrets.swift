internal import Cryptography
internal import Encoding
internal import JSON

/// What MinIO's environment holds, and its drives do not. It opens the files that MinIO has encrypted for itself.
struct VolumeSecrets: Sendable {
    let rootUser: String?
    private let rootPassword: String?
    /// `NAME:BASE64`.
    private let kmsKey: String?

    init(_ variable: (String) -> String?) {
        func value(_ names: String...) -> String? {
            for name in names {
                // As in MinIO's image, a bare file name is that of a Docker secret.
                if let path = variable(name + "_FILE"), !path.isEmpty,
                    let file = try? FilePath("/run/secrets/" + path).read(limit: 4096)
                        ?? FilePath(path).read(limit: 4096),
                    let line = file.text.split(whereSeparator: \.isNewline).first
                {
                    return String(line)
                }
                if let text = variable(name), !text.isEmpty { return text }
            }
            return nil
        }
        rootUser = value("MINIO_ROOT_USER", "MINIO_ACCESS_KEY")
        rootPassword = value("MINIO_ROOT_PASSWORD", "MINIO_SECRET_KEY")
        kmsKey = value("MINIO_KMS_SECRET_KEY")
    }

    /// Parses a file of the configuration or of IAM, which may be encrypted. Throws a final error if a key is wrong.
    ///
    /// - Parameter path: below `.minio.sys`.
    func document(_ file: [UInt8], at path: String) throws(VolumeError) -> JSONValue {
        if let document = try? JSONValue(parsing: file) { return document }
        let plain: [UInt8]
        if let (header, stream) = Self.kmsHeader(of: file) {
            guard let opened = open(stream, header: header, path: path) else {
                throw VolumeError(
                    "MinIO has encrypted its users and configuration. Set MINIO_KMS_SECRET_KEY to the value that it had"
                        + "\(kmsKey == nil ? "" : ", which is another one"). If it used KES, migrate from its address",
                    isFinal: true)
            }
            plain = opened
        } else if let rootUser, let rootPassword,
            let opened = try? MinIOSealing.open(file, password: "\(rootUser):\(rootPassword)")
        {
            plain = opened
        } else {
            throw VolumeError(
                "\(path) is not JSON. A MinIO from before May 2021 encrypted it: set MINIO_ROOT_USER and "
                    + "MINIO_ROOT_PASSWORD to the values that it had")
        }
        guard let document = try? JSONValue(parsing: plain) else { throw VolumeError("\(path) is not JSON") }
        return document
    }

    private static func kmsHeader(of file: [UInt8]) -> (JSONValue, stream: ArraySlice<UInt8>)? {
        guard file.count > 5, file[0] == 1 else { return nil }
        let end = 5 + file[1..<5].reversed().reduce(0) { $0 << 8 | Int($1) }
        guard end <= file.count, let header = try? JSONValue(parsing: file[5..<end]) else { return nil }
        return (header, file[end...])
    }

    private func open(_ stream: ArraySlice<UInt8>, header: JSONValue, path: String) -> [UInt8]? {
        guard let key = dataKey(Self.bytes(header["kmskey"]), path: path) else { return nil }
        let isChaCha = header["algorithm"]?.string == "ChaCha20-Poly1305"
        return try? MinIOSealing.open(stream: stream, key: key, nonce: Self.bytes(header["nonce"]), isChaCha: isChaCha)
    }

    private func dataKey(_ wrapped: [UInt8], path: String) -> [UInt8]? {
        guard let digits = kmsKey?.split(separator: ":").last, let master = ByteText.bytes(base64: digits.utf8),
            wrapped.count > 28
        else { return nil }
        // JSON until 2024, and since then the ciphertext, the salt and the nonce.
        let old = try? JSONValue(parsing: wrapped)
        return try? MinIOSealing.open(
            dataKey: old.map { Self.bytes($0["bytes"]) } ?? wrapped.dropLast(28), masterKey: master,
            salt: old.map { Self.bytes($0["iv"]) } ?? Array(wrapped.suffix(28).prefix(16)),
            nonce: old.map { Self.bytes($0["nonce"]) } ?? wrapped.suffix(12), context: Self.context(of: path),
            isChaCha: old?["aead"]?.string == "ChaCha20Poly1305")
    }

    /// Binds a data key to its file. The path is escaped as Go does that in JSON.
    private static func context(of path: String) -> [UInt8] {
        let escaped = path.unicodeScalars.map { scalar -> String in
            guard "<>&\u{2028}\u{2029}".unicodeScalars.contains(scalar) else {
                return scalar == "\"" || scalar == "\\" ? "\\\(scalar)" : String(scalar)
            }
            return "\\u" + String(0x10000 + scalar.value, radix: 16).dropFirst()
        }
        return Array("{\".minio.sys\":\".minio.sys/\(escaped.joined())\"}".utf8)
    }

    private static func bytes(_ value: JSONValue?) -> [UInt8] {
        value?.string.flatMap { ByteText.bytes(base64: $0.utf8) } ?? []
    }
}
