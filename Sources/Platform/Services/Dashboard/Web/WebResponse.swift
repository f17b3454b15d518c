import HTTPServer
import JSON
import PlatformKit

/// What the dashboard answers.
struct WebResponse {
    var status: UInt16 = 200
    var type = "text/html; charset=utf-8"
    var body: [UInt8] = []
    var headers: [(name: String, value: String)] = []
    var caching = "no-store"
    var policy = Self.pagePolicy
    /// Instead of `body`: bytes that are sent as they come. `next` blocks, and returns `nil` after the last.
    var stream: (length: Int64?, next: () throws -> [UInt8]?)?
    /// For metrics and the access log.
    var operation = "Other"
    var user: String?

    /// No inline script or style, and nothing from elsewhere. noVNC draws images from `data:` URLs.
    private static let pagePolicy =
        "default-src 'self'; img-src 'self' data:; object-src 'none'; frame-src 'none'; base-uri 'none'; "
        + "form-action 'self'; frame-ancestors 'none'"

    static func redirect(_ address: String) -> WebResponse {
        WebResponse(status: 303, headers: [("Location", address)])
    }

    static func text(_ fault: Fault) -> WebResponse {
        WebResponse(status: fault.status, type: "text/plain; charset=utf-8", body: Array(fault.message.utf8))
    }

    static func json(_ value: JSONValue) -> WebResponse { WebResponse(type: "application/json", body: value.encoded) }

    /// A file to save. Whatever it contains, a browser runs none of it.
    static func attachment(_ name: String, type: String = "application/octet-stream", body: [UInt8] = []) -> Self {
        WebResponse(
            type: type, body: body,
            headers: [("Content-Disposition", "attachment; filename*=UTF-8''\(RequestTarget.encoded(name))")],
            policy: "sandbox; default-src 'none'; frame-ancestors 'none'")
    }

    var encodedHeaders: ResponseHeaders {
        let common: [(name: String, value: String)] = [
            ("Content-Type", type), ("Cache-Control", caching), ("Content-Security-Policy", policy),
            ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "same-origin"),
            ("Cross-Origin-Resource-Policy", "same-origin"),
        ]
        var encoded = ResponseHeaders()
        for (name, value) in common + headers {
            _ = Array(name.utf8).withUnsafeBytes { name in
                Array(value.utf8).withUnsafeBytes { encoded.append(name: name, value: $0) }
            }
        }
        return encoded
    }
}
