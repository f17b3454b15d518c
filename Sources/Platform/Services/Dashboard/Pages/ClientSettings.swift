/// Settings for OpenStack's clients. They hold no password: the client asks for it.
struct ClientSettings {
    let session: Session

    private var values: [(name: String, value: String)] {
        let all: [(name: String, value: String)] = [
            ("auth_url", session.url(of: "identity") ?? ""), ("username", session.userName),
            ("user_domain_id", session.text("user", "domain", "id")), ("project_id", session.project ?? ""),
            ("domain_id", session.text("domain", "id")),
        ]
        return all.filter { !$0.value.isEmpty }
    }

    var openrc: WebResponse {
        let exports = values.map { name, value in
            let quoted = value.unicodeScalars.map { $0 == "'" ? #"'\''"# : String($0) }.joined()
            return "export OS_\(name.uppercased())='\(quoted)'\n"
        }
        let text =
            "unset OS_PROJECT_ID OS_PROJECT_NAME OS_PROJECT_DOMAIN_ID OS_USER_DOMAIN_NAME OS_DOMAIN_ID\n"
            + exports.joined() + "export OS_IDENTITY_API_VERSION=3\n"
            + "printf 'Password for %s: ' \"$OS_USERNAME\" >&2\nread -rs OS_PASSWORD\necho >&2\nexport OS_PASSWORD\n"
        return .attachment("openrc.sh", body: Array(text.utf8))
    }

    var cloudsYAML: WebResponse {
        let lines = values.map { name, value in
            let escaped = value.unicodeScalars.map { scalar in
                let digits = String(scalar.value, radix: 16)
                let isPlain = 32..<127 ~= scalar.value && scalar != "\"" && scalar != "\\"
                return isPlain ? String(scalar) : "\\U" + String(repeating: "0", count: 8 - digits.count) + digits
            }
            return "      \(name): \"\(escaped.joined())\"\n"
        }
        let text = "clouds:\n  ringfort:\n    identity_api_version: 3\n    auth:\n" + lines.joined()
        return .attachment("clouds.yaml", body: Array(text.utf8))
    }
}
