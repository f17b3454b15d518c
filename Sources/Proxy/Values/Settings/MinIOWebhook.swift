import Access

/// A webhook in MinIO's terms, and the entry of `notifications.targets` that stands for it.
///
///     notify_webhook:scan endpoint=https://host/new auth_token=TOKEN     scan=https://host/new authorization=Bearer%20TOKEN
package struct MinIOWebhook: Equatable, Sendable {
    /// `_` for the one without a name.
    package let name: String
    package private(set) var endpoint = ""
    package private(set) var isEnabled = true
    /// The whole value of the header.
    private var authorization: [UInt8]?

    package static let defaultName = "_"
    /// The keys of `mc admin config`. In capitals, they name the variables.
    package static let keys = [
        "enable", "endpoint", "auth_token", "client_cert", "client_key", "queue_dir", "queue_limit", "comment",
    ]

    package init(name: String) { self.name = name }

    /// The webhooks among the entries of a setting.
    package static func all(in setting: String) -> [MinIOWebhook] {
        setting.split(separator: ";").compactMap { entry in
            let words = entry.split(separator: " ")
            guard let target = try? NotificationTargets.Entry(words), !target.isBroker else { return nil }
            var webhook = MinIOWebhook(name: target.name)
            webhook.endpoint = target.url
            webhook.isEnabled = target.isEnabled
            webhook.authorization = target.authorization
            return webhook
        }
    }

    /// Takes over values by their `keys`. Events always wait in the store, so those about a queue have no effect.
    ///
    /// No error repeats a value, which may be a secret.
    package mutating func apply(_ values: [String: String]) throws(SettingError) {
        guard values["client_cert", default: ""].isEmpty, values["client_key", default: ""].isEmpty else {
            throw SettingError("the webhook \(name) has a client certificate, which Ringfort cannot present")
        }
        if let text = values["enable"]?.lowercased() {
            isEnabled = ["on", "true", "t", "1", "enabled"].contains(text)
            guard isEnabled || ["off", "false", "f", "0", "disabled"].contains(text) else {
                throw SettingError("enable of the webhook \(name) must be on or off")
            }
        }
        // A password may have come from the old URL. It must not override a new one, or go to another server.
        if let url = values["endpoint"], authorization?.starts(with: "Basic ".utf8) == true,
            url.split(separator: "/").prefix(2) != endpoint.split(separator: "/").prefix(2)
        {
            authorization = nil
        }
        if let token = values["auth_token"] {
            // A token of two words has its own scheme.
            authorization = token.isEmpty ? nil : Array((token.contains(" ") ? token : "Bearer " + token).utf8)
        }
        if let url = values["endpoint"] { setEndpoint(url) }
        let word = name + "=" + endpoint
        guard word.utf8.allSatisfy({ $0 > 32 && $0 != UInt8(ascii: ";") }), !name.contains("="),
            case .webhook(_?) = try NotificationTargets.Entry(entry.split(separator: " ")).way()
        else { throw SettingError("a webhook needs an http or https URL without a semicolon, and a token in ASCII") }
    }

    /// A user and a password in the URL count if there is no token.
    private mutating func setEndpoint(_ url: String) {
        endpoint = url
        guard let start = url.firstRange(of: "://")?.upperBound,
            let sign = url[start...].prefix(while: { !"/?#".contains($0) }).lastIndex(of: "@")
        else { return }
        let user = url[start..<sign]
        let pair = PercentEncoding.decoded(Array(user.utf8)) + (user.contains(":") ? [] : [UInt8(ascii: ":")])
        authorization = authorization ?? Array("Basic ".utf8) + ByteText.base64(pair)
        endpoint.removeSubrange(start...sign)
    }

    /// As the setting has it.
    package var entry: String {
        let header = authorization.map {
            " authorization=" + String(decoding: PercentEncoding.encoded($0), as: UTF8.self)
        }
        return "\(name)=\(endpoint)\(header ?? "")\(isEnabled ? "" : " enable=off")"
    }

    /// A setting without the target of this name, whatever kind it is.
    package static func entries(in setting: String, without name: String) -> [String] {
        setting.split(separator: ";").map { String($0.drop { $0 == " " }) }.filter {
            !$0.isEmpty && !$0.hasPrefix(name + "=")
        }
    }
}
