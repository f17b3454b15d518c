import Cryptography
import Encoding
import PlatformKit
import ServiceAPI

/// A password, key or certificate. Its payload is set once.
struct Secret: Item {
    static let table = "secret"
    static let maxPayloadBytes = 64 << 10
    static let text = "text/plain"
    static let binary = "application/octet-stream"

    let id: ResourceID<Secret>
    let projectID, creatorID: String
    let name: String?
    let createdAt: Int64
    var updatedAt: Int64
    var acl: AccessList?
    var isPrivate = false
    var consumers: [Consumer<SecretConsumer>] = []
    let secretType: SecretType
    let algorithm: String?
    let bitLength: Int?
    let mode: String?
    let expiresAt: Int64?
    var contentType: String?
    /// In Base64.
    var sealedPayload: String?
    var metadata: [String: String] = [:]

    func view(for call: Call) -> SecretView {
        var view = SecretView()
        view.secretRef = url(call)
        view.name = name ?? id.text
        view.secretType = secretType
        view.algorithm = algorithm
        view.mode = mode
        view.bitLength = bitLength
        view.expiration = expiresAt.map(Moment.init(wholeSecondsOf:))
        view.creatorID = creatorID
        view.state = KeyManagerState(created: createdAt, updated: updatedAt)
        view.consumers = consumers.map(\.fields)
        if let contentType { view.contentTypes = SecretView.ContentTypes { $0.default = contentType } }
        view.metadata = metadata.isEmpty ? nil : metadata
        return view
    }

    /// `encoding` is that of the request. What is stored is decoded.
    mutating func setPayload(_ bytes: [UInt8], type: String, encoding: String?, box: SealedBox) throws {
        let parts = type.lowercased().split(separator: ";").map { $0.filter { $0 != " " } }
        guard let media = parts.first, [Self.text, Self.binary, "application/pkcs8"].contains(media),
            parts.dropFirst().allSatisfy({ $0 == "charset=utf-8" })
        else { throw Fault(415, "A payload's content type is \(Self.text) or \(Self.binary).") }
        var payload = bytes
        if let encoding {
            guard media != Self.text, encoding.lowercased() == "base64" else {
                throw Fault.invalid("The only content encoding is base64, and \(Self.text) has none.")
            }
            guard let decoded = ByteText.bytes(base64: bytes.filter { !" \r\n".utf8.contains($0) }) else {
                throw Fault.invalid("The payload is not valid Base64.")
            }
            payload = decoded
        }
        guard !payload.isEmpty else { throw Fault.invalid("The payload is empty.") }
        guard payload.count <= Self.maxPayloadBytes else { throw Self.tooLarge }
        guard media != Self.text || String(validating: payload, as: UTF8.self) != nil else {
            throw Fault.invalid("A payload of \(Self.text) must be UTF-8.")
        }
        contentType = media
        sealedPayload = String(decoding: ByteText.base64(try box.seal(payload, context: sealingContext)), as: UTF8.self)
    }

    func payload(box: SealedBox) throws -> [UInt8] {
        guard let sealedPayload else { throw Fault(404, "The secret has no payload.") }
        return try box.open(ByteText.bytes(base64: sealedPayload.utf8) ?? [], context: sealingContext)
    }

    static let tooLarge = Fault(413, "A payload has at most \(maxPayloadBytes) bytes.")

    func sealingContext(in project: String) -> String { "\(project) \(id)" }

    private var sealingContext: [UInt8] { Array(sealingContext(in: projectID).utf8) }
}
