import Encoding
import PlatformKit
import ServiceAPI

/// A public key as a user has pasted it, in a form that OpenSSH in the guest reads.
///
/// Text that has this form already is kept byte for byte, because Terraform replaces a key pair whose text differs.
struct ImportedKey {
    let text: String
    /// Of the first key, if there are several.
    let fingerprint: String

    /// From sshd(8). A line with any other option grants no access.
    private static let optionNames: Set<String> = [
        "agent-forwarding", "cert-authority", "command", "environment", "expiry-time", "from", "no-agent-forwarding",
        "no-port-forwarding", "no-pty", "no-touch-required", "no-user-rc", "no-x11-forwarding", "permitlisten",
        "permitopen", "port-forwarding", "principals", "pty", "restrict", "tunnel", "user-rc", "verify-required",
        "x11-forwarding",
    ]

    /// Throws 400 with the cause. No message quotes the text, which may be a private key.
    init(_ pasted: String, _ kind: KeyPair.Kind) throws {
        let lines = Self.cleanLines(of: pasted)
        guard let first = lines.first?.text else { throw Self.invalid("It is empty.") }
        guard !first.hasPrefix("PuTTY-User-Key-File"),
            !lines.contains(where: { $0.text.hasPrefix("----") && $0.text.contains("PRIVATE KEY") })
        else { throw Self.invalid("This is a private key. Keep it secret, and give the public key instead.") }
        if kind == .x509 {
            let text =
                KeyMaterial.fingerprint(ofCertificate: pasted) != nil
                ? pasted : lines.map(\.text).joined(separator: "\n")
            guard let fingerprint = KeyMaterial.fingerprint(ofCertificate: text) else {
                throw Self.invalid("A key pair of type x509 needs a certificate in PEM form.")
            }
            (self.text, self.fingerprint) = (text, fingerprint)
        } else if first.hasPrefix("----") {
            let (key, comment) = try Self.armoredKey(lines.map(\.text))
            text = ([key.text] + [comment].compactMap { $0 }).joined(separator: " ")
            fingerprint = key.fingerprint
        } else if let key = Self.firstKey(ifReadable: pasted) {
            (text, fingerprint) = (pasted, key.fingerprint)
        } else {
            let parsed = try lines.map { try Self.parse($0.text, number: $0.number) }
            text = parsed.map(\.line).joined(separator: "\n")
            fingerprint = parsed[0].key.fingerprint
        }
    }

    private static func invalid(_ cause: String) -> Fault {
        .invalid("Keypair data is invalid: failed to generate fingerprint. \(cause)")
    }

    /// The lines that are not empty or comments, with plain spaces and without invisible characters such as a BOM.
    private static func cleanLines(of text: String) -> [(number: Int, text: String)] {
        let visible = String(
            String.UnicodeScalarView(text.unicodeScalars.filter { $0.properties.generalCategory != .format }))
        return visible.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).enumerated().compactMap {
            index, line in
            var plain = String(line.drop(while: \.isWhitespace).map { $0.isWhitespace ? " " : $0 })
            while plain.last == " " { plain.removeLast() }
            return plain.isEmpty || plain.hasPrefix("#") ? nil : (index + 1, plain)
        }
    }

    // MARK: Lines of authorized_keys

    /// `nil` unless every line that is not empty is a key that OpenSSH reads as it is.
    private static func firstKey(ifReadable text: String) -> SSHKey? {
        var first: SSHKey?
        for line in text.split(whereSeparator: { $0 == "\n" || $0 == "\r\n" }) where !line.allSatisfy(isBlank) {
            guard !line.contains(where: \.isNewline), let parsed = try? parse(String(line), number: 0), parsed.isExact
            else { return nil }
            first = first ?? parsed.key
        }
        return first
    }

    private static func isBlank(_ character: Character) -> Bool { character == " " || character == "\t" }

    /// Reads `[options] type key [comment]`. The options stay, since dropping them would grant more access.
    private static func parse(_ line: String, number: Int) throws -> (key: SSHKey, line: String, isExact: Bool) {
        var rest = line.drop(while: isBlank)
        var options: [Substring] = []
        if SSHKey.fieldCounts[String(rest.prefix { !isBlank($0) })] == nil {
            guard let found = takeOptions(from: &rest) else {
                throw invalid(
                    "Line \(number) must begin with a key type such as ssh-ed25519, or with options of authorized_keys."
                )
            }
            options = [found]
        }
        let words = rest.split(maxSplits: 2, whereSeparator: isBlank)
        guard words.count >= 2, let key = SSHKey(base64: words[1].utf8) else {
            throw invalid(
                "The key in line \(number) is incomplete or damaged. It must not contain spaces or line breaks.")
        }
        guard words[0] == key.type else {
            throw invalid("The key in line \(number) has the type \(key.type), not the one before it.")
        }
        let parts = options + [key.text[...]] + words.dropFirst(2).map { $0.drop(while: isBlank) }
        return (key, parts.joined(separator: " "), words[1] == key.base64)
    }

    /// Removes the options from the start of a line. `nil` if one is unknown or a quote is left open.
    private static func takeOptions(from line: inout Substring) -> Substring? {
        var rest = line
        while true {
            let name = rest.prefix { $0.isLetter || $0.isNumber || $0 == "-" }
            guard optionNames.contains(name.lowercased()) else { return nil }
            rest = rest[name.endIndex...]
            if rest.hasPrefix("=\"") {
                rest = rest.dropFirst(2)
                while let next = rest.first, next != "\"" { rest = rest.dropFirst(rest.hasPrefix("\\\"") ? 2 : 1) }
                guard rest.popFirst() != nil else { return nil }
            }
            guard rest.first == "," else { break }
            rest = rest.dropFirst()
        }
        guard rest.first.map(isBlank) == true else { return nil }
        defer { line = rest }
        return line[..<rest.startIndex]
    }

    // MARK: RFC 4716 and PEM

    private static func armoredKey(_ lines: [String]) throws -> (key: SSHKey, comment: String?) {
        let labels = lines.filter { $0.hasPrefix("----") }.map { line in
            line.split { $0 == "-" || $0 == " " }.joined(separator: " ")
        }
        guard labels.count == 2, lines.last?.hasPrefix("----") == true,
            labels[1] == labels[0].replacing("BEGIN", with: "END")
        else { throw invalid("It must be one key between a BEGIN line and an END line.") }
        var body = lines.dropFirst().dropLast()
        var comment: String?
        while var header = body.first, header.contains(":") {
            body.removeFirst()
            while header.hasSuffix("\\"), let continued = body.popFirst() { header = header.dropLast() + continued }
            guard header.lowercased().hasPrefix("comment:") else { continue }
            comment = String(header.dropFirst("comment:".count).drop(while: isBlank).filter { $0 != "\"" })
        }
        let base64 = Array(body.joined().utf8)
        let key: SSHKey?
        switch labels[0] {
        case "BEGIN SSH2 PUBLIC KEY": key = SSHKey(base64: base64)
        case "BEGIN PUBLIC KEY", "BEGIN RSA PUBLIC KEY":
            key = try ByteText.bytes(base64: base64).flatMap { der in
                try der.isEmpty ? nil : KeyMaterial.sshKey(der: der, isPKCS1: labels[0].contains("RSA"))
            }
        case "BEGIN CERTIFICATE": throw invalid("A certificate needs a key pair of type x509.")
        default: throw invalid("Its BEGIN line names no public key that SSH can use.")
        }
        guard let key else { throw invalid("The key is damaged, or is not an RSA, ECDSA or Ed25519 key.") }
        return (key, comment.nonEmpty)
    }
}
