import HTTPClient
import JSON

/// How to sign in to a cloud, from the `OS_*` variables that OpenStack's clients read.
package struct CloudCredentials {
    let tokenURL: String
    /// The body of the request for a token.
    let request: JSONValue
    let region: String?
    let interface: String
    let caFile: String?
    /// For every request: they tell a node's audit log who runs the command.
    package var operatorHeaders: [(name: String, value: String)] = []

    /// Takes an application credential, or a password with a project.
    ///
    /// - Parameter variable: returns a variable's value, or `nil` if it is unset or empty.
    package init(variable: (String) -> String?) throws { try self.init(variable: variable, label: { $0 }) }

    /// - Parameter label: returns what errors call a variable.
    init(variable: (String) -> String?, label: (String) -> String) throws {
        func required(_ name: String) throws -> JSONValue {
            guard let value = variable(name) else { throw LaunchError("\(label(name)) is not set") }
            return .string(value)
        }
        func reference(_ kind: String, name: String) throws -> JSONValue {
            if let id = variable("OS_\(kind)_ID") { return ["id": .string(id)] }
            let byName = variable("OS_\(kind)_DOMAIN_NAME").map { JSONMember("name", .string($0)) }
            let byID = variable("OS_\(kind)_DOMAIN_ID").map { JSONMember("id", .string($0)) }
            return ["name": try required(name), "domain": .object([byID ?? byName ?? JSONMember("id", "default")])]
        }
        guard let url = variable("OS_AUTH_URL")?.withoutFinalSlash else {
            throw LaunchError("\(label("OS_AUTH_URL")) is not set")
        }
        guard HTTPURL(url) != nil else { throw LaunchError("\(label("OS_AUTH_URL")) is not a valid URL") }
        tokenURL = url + (url.hasSuffix("/v3") ? "" : "/v3") + "/auth/tokens"
        if let id = variable("OS_APPLICATION_CREDENTIAL_ID") {
            let proof: JSONValue = ["id": .string(id), "secret": try required("OS_APPLICATION_CREDENTIAL_SECRET")]
            request = ["auth": ["identity": ["methods": ["application_credential"], "application_credential": proof]]]
        } else {
            let user = try reference("USER", name: "OS_USERNAME").with([JSONMember("password", required("OS_PASSWORD"))]
            )
            let identity: JSONValue = ["methods": ["password"], "password": ["user": user]]
            let project = try reference("PROJECT", name: "OS_PROJECT_NAME")
            request = ["auth": ["identity": identity, "scope": ["project": project]]]
        }
        region = variable("OS_REGION_NAME")
        interface = (variable("OS_INTERFACE") ?? "public").replacing("URL", with: "")
        caFile = variable("OS_CACERT")
    }

    /// The identity service's URL without its own part of the path.
    var origin: String {
        let base = tokenURL.dropLast("/v3/auth/tokens".count)
        return String(
            base.hasSuffix("/identity") && !base.hasSuffix("//identity") ? base.dropLast("/identity".count) : base)
    }
}

extension String {
    var withoutFinalSlash: String { hasSuffix("/") ? String(dropLast()) : self }
}
