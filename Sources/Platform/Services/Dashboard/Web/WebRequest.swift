import HTTPServer
import NIOCore
import PlatformKit

/// A browser's request to the dashboard.
struct WebRequest: Sendable {
    let head: RequestHead
    let method: String
    /// The path below `/dashboard/`.
    let name: String
    let query: Fields
    let clientAddress: String?
    let isSecure: Bool
    /// The body of a POST.
    var form = Fields()
    /// The body of a PUT.
    var upload: Inbox?

    init(_ head: RequestHead, _ exchange: HTTPExchange, publicOrigin: String?) {
        self.head = head
        method = head.method == .head ? "GET" : String(decoding: head.methodBytes, as: UTF8.self)
        let path = head.pathAndQuery.prefix { $0 != UInt8(ascii: "?") }
        name = String(decoding: path.dropFirst(Address.root.utf8.count), as: UTF8.self)
        query = Fields(Array(head.pathAndQuery.dropFirst(path.count + 1)))
        clientAddress = exchange.clientAddress?.ipAddress
        let isForwarded = head.string("x-forwarded-proto") == "https" && exchange.trustsForwardedScheme
        let host = head.host.map { String(decoding: $0, as: UTF8.self) } ?? ""
        isSecure =
            exchange.isEncrypted || isForwarded
            || publicOrigin.map(Address.normalized) == Address.normalized("https://\(host)")
    }

    var host: String { head.host.map { String(decoding: $0, as: UTF8.self) } ?? "localhost" }
    var origin: String { "\(isSecure ? "https" : "http")://\(host)" }
    var target: String { String(decoding: head.pathAndQuery, as: UTF8.self) }
    /// Whether it can hold a thread for long: a transfer, or the deletion of folders.
    var isTransfer: Bool { method == "PUT" || name == "download" || method == "POST" && name == ObjectBrowser.panel }
    /// Whether the page's script sent it, and not a link or a form.
    var isScripted: Bool { head.string("x-requested-with") != nil }
    /// Whether a page sent it by itself to stay up to date, which does not count as use.
    var isIdle: Bool { head.string("x-requested-with") == "idle" }

    /// The dashboard page that the user came from.
    var referrer: String? {
        let parts = head.string("referer")?.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        return parts.flatMap { $0.count == 4 ? Address.local("/" + $0[3]) : nil }
    }

    func cookies(named name: String) -> [String] {
        (head.string("cookie") ?? "").split(separator: ";").compactMap { cookie in
            let pair = cookie.drop { $0 == " " }
            return pair.hasPrefix(name + "=") ? String(pair.dropFirst(name.count + 1)) : nil
        }
    }
}

/// The fields of a query or a form.
struct Fields: Sendable {
    private var all: [(name: String, value: String)] = []

    /// Further fields stay part of the last value.
    private static let maxCount = 2000

    init() {}

    init(_ encoded: [UInt8]) {
        func decoded(_ bytes: ArraySlice<UInt8>) -> String {
            RequestTarget.decoded(String(decoding: bytes, as: UTF8.self)[...], plusIsBlank: true)
        }
        all = encoded.split(separator: UInt8(ascii: "&"), maxSplits: Self.maxCount).map { field in
            let name = field.prefix { $0 != UInt8(ascii: "=") }
            return (decoded(name), decoded(field.dropFirst(name.count + 1)))
        }
    }

    /// The first value; an empty one counts as absent.
    subscript(name: String) -> String? { values(name).first }

    func values(_ name: String) -> [String] { all.filter { $0.name == name && !$0.value.isEmpty }.map(\.value) }
}

/// Addresses of the dashboard's pages.
enum Address {
    static let root = "/dashboard/"

    /// Parameters without a value are left out.
    static func of(_ name: String, _ query: [(String, String?)] = []) -> String {
        let fields = query.compactMap { name, value in value.map { "\(name)=\(RequestTarget.encoded($0))" } }
        return root + name + (fields.isEmpty ? "" : "?" + fields.joined(separator: "&"))
    }

    /// An origin as browsers write it: in lower case, and without the default port.
    static func normalized(_ origin: String) -> String {
        let origin = origin.lowercased()
        let port = origin.hasPrefix("https:") ? ":443" : ":80"
        return origin.hasSuffix(port) ? String(origin.dropLast(port.count)) : origin
    }

    /// The address if a redirect to it stays in the dashboard.
    static func local(_ address: String?) -> String? {
        guard let address, address.hasPrefix(root), address.utf8.allSatisfy({ 33..<127 ~= $0 }) else { return nil }
        let name = address.dropFirst(root.count).prefix { $0 != "?" }
        return name.allSatisfy { $0.isLetter || $0 == "-" } ? address : nil
    }
}
