import HTTPClient
import JSON
import PlatformKit

/// A panel's call of IAM or STS, written as `GET iam:ListUsers?PathPrefix=/apps/` or `POST sts:GetFederationToken`.
struct IAMCall {
    let service: String
    private let action: String
    /// Form-encoded.
    private let fields: [String]

    /// Covers the largest quota, of 5,000 users.
    private static let maxPages = 5

    /// `nil` for the path of another API.
    ///
    /// - Parameter body: further fields. One that is an object, such as a policy, is sent as JSON.
    init?(_ path: String, body: JSONValue?) {
        guard path.hasPrefix("iam:") || path.hasPrefix("sts:") else { return nil }
        let parts = path.dropFirst("iam:".count).split(separator: "?", maxSplits: 1).map(String.init)
        guard let action = parts.first else { return nil }
        self.action = action
        service = String(path.prefix { $0 != ":" })
        let members = (body?.members ?? []).map { "\($0.name)=\(RequestTarget.encoded($0.value.plain))" }
        fields = ["Action=\(action)"] + parts.dropFirst() + members
    }

    /// Returns the action's result. That of a list has the pages as an array, which paths go through.
    func result(_ send: (_ form: String) throws -> HTTPClientResponse) throws -> JSONValue {
        func page(_ more: [String]) throws -> JSONValue {
            let response = try send((fields + more).joined(separator: "&"))
            return try JSONValue(xml: response.body).at([action + "Response", action + "Result"])
        }
        guard action.hasPrefix("List") else { return try page([]) }
        var pages = [try page(["MaxItems=1000"])]
        while let marker = pages.last?["Marker"]?.string, pages.count < Self.maxPages {
            pages.append(try page(["MaxItems=1000", "Marker=\(RequestTarget.encoded(marker))"]))
        }
        return .array(pages.map(Self.withNamedRows))
    }

    /// Inline policies are listed as bare names, but a table's rows are objects.
    private static func withNamedRows(_ page: JSONValue) -> JSONValue {
        guard page["PolicyNames"] != nil else { return page }
        let rows = page.at(["PolicyNames", "member"]).elements.map { name -> JSONValue in ["name": name] }
        return ["PolicyNames": ["member": .array(rows)]]
    }
}
