import Access
import PlatformKit
import Ring
import Synchronization

/// A provider of OpenID Connect without a socket.
final class SimulatedProvider: Sendable {
    static let issuer = "https://login.example.org"

    private let keys = Mutex<JSONValue>(["keys": []])
    /// What is said of opaque tokens.
    private let opaque = Mutex<[String: JSONValue]>([:])
    private let count = Mutex(0)
    private let isDown = Mutex(false)

    /// How often somebody has asked.
    var questions: Int { count.withLock { $0 } }

    func publish(_ set: JSONValue) { keys.withLock { $0 = set } }

    func end() { isDown.withLock { $0 = true } }

    func know(_ token: String, _ claims: JSONValue) { opaque.withLock { $0[token] = claims } }

    func answer(_ question: WebQuestion) throws -> [UInt8] {
        count.withLock { $0 += 1 }
        guard !isDown.withLock({ $0 }) else { throw Fault(503, "nobody answers") }
        let document: JSONValue
        switch question.address {
        case "\(Self.issuer)/.well-known/openid-configuration":
            document = [
                "issuer": .string(Self.issuer), "jwks_uri": .string("\(Self.issuer)/keys"),
                "introspection_endpoint": .string("\(Self.issuer)/introspect"),
            ]
        case "\(Self.issuer)/keys": document = keys.withLock { $0 }
        case "\(Self.issuer)/introspect":
            let credentials = String(decoding: ByteText.base64(Array("cloud:pa%26ss".utf8)), as: UTF8.self)
            guard question.headers.contains(where: { $0 == ("Authorization", "Basic \(credentials)") }) else {
                throw Fault(502, "status 401")
            }
            let token = question.form?.first { $0.name == "token" }?.value ?? ""
            document = opaque.withLock { $0[token] } ?? ["active": false]
        default: throw Fault(503, "nobody is at \(question.address)")
        }
        return document.encoded
    }
}
