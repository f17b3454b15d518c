import CCertificates
import Cryptography
import Daemon
import Encoding
import Glibc
import HAProxy
import JSON
import NIOCore
import PlatformKit

extension Attribute {
    /// What the TLS of listeners and pools has in common.
    static let tls: [Attribute] = [
        Attribute("tls_ciphers", .nullable(.word(maxLength: 2048, also: ":+-_!@=,"))),
        Attribute("tls_versions", .nullable(.list(.choice(HAProxyConfiguration.tlsVersions), maxCount: 4))),
        Attribute("alpn_protocols", .nullable(.list(.choice(["h2", "http/1.1", "http/1.0"]), maxCount: 3))),
        // The copies that `BalancerCertificates` makes.
        Attribute("certificates", .document, .hidden),
    ]
}

/// Reads the certificates that a request names from the key manager, with the caller's rights.
///
/// A listener or pool keeps encrypted copies, so it depends neither on the secrets nor on that user afterwards.
struct BalancerCertificates: Sendable {
    enum Use: String {
        case identity, authorities, revocations
    }

    private struct Container: Decodable {
        struct Entry: Decodable {
            let name: String?
            let secretRef: String
        }

        let secretRefs: [Entry]
    }

    /// By the name of the attribute.
    private static let uses: [String: Use] = [
        "default_tls_container_ref": .identity, "sni_container_refs": .identity, "tls_container_ref": .identity,
        "client_ca_tls_container_ref": .authorities, "ca_tls_container_ref": .authorities,
        "client_crl_container_ref": .revocations, "crl_container_ref": .revocations,
    ]
    private static let maxPerRequest = 100
    /// Encrypted keys take up to a second each.
    private static let maxTime = Duration.seconds(30)

    private let keyManager: (service: LocalService, box: SealedBox)?
    private let monotonic: MonotonicClock

    init(_ keyManager: (service: LocalService, clusterKey: ClusterKey)?, monotonic: MonotonicClock) {
        self.monotonic = monotonic
        self.keyManager = keyManager.map {
            ($0.service, SealedBox(key: $0.clusterKey.derive("load balancer certificates")))
        }
    }

    /// The call with a parameter for each certificate in its body. Parsing them can take long, so it holds no lock.
    func fetching(for call: Call) throws -> Call {
        let wanted = Dictionary(Self.references(in: call.body).map { (Self.key($0.use, $0.url), $0) }) { $1 }
        guard !wanted.isEmpty, let box = keyManager?.box else { return call }
        guard wanted.count <= Self.maxPerRequest else {
            throw Fault.invalid("A request names at most \(Self.maxPerRequest) certificates.")
        }
        var parameters = call.parameters
        let began = monotonic.nanoseconds
        for (key, reference) in wanted {
            guard .nanoseconds(monotonic.nanoseconds - began) < Self.maxTime else {
                throw Fault.invalid(
                    "Decrypting the certificates takes too long. Store them unencrypted, or name fewer.")
            }
            do {
                let sealed = try box.seal(fetch(reference.use, reference.url, call), context: Array(key.utf8))
                parameters[key] = String(decoding: ByteText.base64(sealed), as: UTF8.self)
            } catch let fault as Fault where fault.status < 500 {
                throw Fault.invalid("Could not retrieve certificate \(reference.url.prefix(255)): \(fault.message)")
            }
        }
        return call.with(parameters: parameters)
    }

    /// Checks the TLS settings of a listener or pool, and gives it the copies that its references need.
    static func settle(_ part: inout Entity, _ tx: Transaction) throws {
        if let ciphers = part["tls_ciphers"].string, !certificate_has_ciphers(ciphers) {
            throw Fault.invalid("tls_ciphers names no cipher for TLS 1.2 that OpenSSL knows.")
        }
        let places = Set(part.texts("tls_versions").compactMap(HAProxyConfiguration.tlsVersions.firstIndex))
        guard (places.max() ?? 0) - (places.min() ?? 0) < max(places.count, 1) else {
            throw Fault.invalid("tls_versions cannot leave out a version between two others.")
        }
        let keys = Set(references(in: .object(uses.keys.map { JSONMember($0, part[$0]) })).map { key($0.use, $0.url) })
        let copies = try keys.sorted().map { key in
            guard let copy = tx.certificates[key] ?? part["certificates"][key]?.string else {
                throw Fault(503, "The key manager is not running.")
            }
            return JSONMember(key, .string(copy))
        }
        part["certificates"] = copies.isEmpty ? .null : .object(copies)
    }

    /// In PEM, in the order of the attributes.
    func open(_ attributes: String..., of part: Entity) throws -> [String] {
        try Self.references(in: .object(attributes.map { JSONMember($0, part[$0]) })).map { use, url in
            let key = Self.key(use, url)
            guard let box = keyManager?.box, let sealed = ByteText.bytes(base64: part["certificates"].text(key).utf8)
            else {
                throw Fault(500, "A certificate is not readable.")
            }
            return String(decoding: try box.open(sealed, context: Array(key.utf8)), as: UTF8.self)
        }
    }

    private static func key(_ use: Use, _ url: String) -> String { "\(use.rawValue) \(url)" }

    private static func references(in value: JSONValue) -> [(use: Use, url: String)] {
        (value.array ?? []).flatMap(references)
            + (value.members ?? []).flatMap { member in
                guard let use = uses[member.name] else { return references(in: member.value) }
                return (member.value.array ?? [member.value]).compactMap(\.string).map { (use, $0) }
            }
    }

    /// Only the id in the URL counts: nothing is fetched from another server.
    private func fetch(_ use: Use, _ url: String, _ call: Call) throws -> [UInt8] {
        var problem: UnsafePointer<CChar>?
        let converted: UnsafeMutablePointer<CChar>?
        if use == .identity, let container = try container(url, call) {
            func bytes(_ name: String) throws -> [UInt8] {
                try container.secretRefs.first { $0.name == name }.map { try payload($0.secretRef, call) } ?? []
            }
            let intermediates = CertificateText.pem(try bytes("intermediates"), orDER: "CERTIFICATE")
            guard intermediates.isEmpty || intermediates.contains("-----BEGIN ") else {
                throw Fault.invalid("its intermediates are neither PEM, DER nor PKCS #7.")
            }
            let passphrase = String(decoding: try bytes("private_key_passphrase"), as: UTF8.self)
            let key = CertificateText.pem(
                try bytes("private_key"), orDER: passphrase.isEmpty ? "PRIVATE KEY" : "ENCRYPTED PRIVATE KEY")
            let own = CertificateText.pem(try bytes("certificate"), orDER: "CERTIFICATE")
            converted = certificate_identity_from_pem(own + intermediates, key, passphrase, &problem)
        } else {
            let bytes = try payload(url, call)
            let text = CertificateText.pem(bytes, orDER: use == .revocations ? "X509 CRL" : "CERTIFICATE")
            converted =
                switch use {
                case .identity
                where bytes.first == 0x30 && !bytes.contains("-----BEGIN ".utf8) || !text.contains("-----BEGIN "):
                    certificate_identity_from_pkcs12(bytes, Int32(bytes.count), &problem)
                case .identity: certificate_identity_from_pem(text, text, "", &problem)
                case .authorities: certificate_authorities(text, &problem)
                case .revocations: certificate_revocations(text, &problem)
                }
            if converted == nil, use != .identity, bytes.first == 0x30 {
                throw Fault.invalid(
                    "it has no \(use == .authorities ? "certificate" : "revocation list") in PEM or DER.")
            }
        }
        guard let converted else { throw Fault.invalid(problem.map { String(cString: $0) + "." } ?? "") }
        defer { free(converted) }
        return Array(String(cString: converted).utf8)
    }

    private func container(_ url: String, _ call: Call) throws -> Container? {
        do { return try get(["containers", Self.id(in: url)], call).read() } catch let fault as Fault
            where fault.status == 404
        { return nil }
    }

    private func payload(_ url: String, _ call: Call) throws -> [UInt8] {
        final class Sink { var bytes: [UInt8] = [] }
        let sink = Sink()
        try get(["secrets", Self.id(in: url), "payload"], call).stream?.produce { sink.bytes += $0.readableBytesView }
        return sink.bytes
    }

    private static func id(in url: String) -> String { String(url.split(separator: "/").last ?? "-") }

    private func get(_ path: [String], _ call: Call) throws -> Reply {
        guard let keyManager, let caller = call.caller else { throw Fault.unauthorized }
        return try keyManager.service.send("GET", ["v1"] + path, as: caller, requestID: call.id, isByService: false)
    }
}
