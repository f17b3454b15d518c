import AMQP
import Access
import HTTPClient
package import S3Protocol

/// Where events of buckets can be sent, by the names that their owners give in ARNs.
package struct NotificationTargets: Sendable {
    package struct Target: Hashable, Sendable {
        var name: [UInt8]
        var way: Way
    }

    enum Way: Hashable, Sendable {
        /// `nil` for a URL or a token that cannot be sent. Refusing a stored setting would keep the node from starting.
        case webhook(Webhook?)
        case broker(Broker)
    }

    /// A message broker (AMQP).
    struct Broker: Hashable, Sendable {
        var address: BrokerAddress
        /// Empty: the one that has all queues by their names.
        var exchange: String
        var key: String
    }

    private let targets: [[UInt8]: Target]
    /// The values of `Setting.notificationTargets`, and of `Setting.variableTargets`, which override those.
    package let stored, given: String

    /// `nil` when nothing is set. Errors don't repeat what was set: it may have secrets in it.
    init?(stored: String, given: String) throws(SettingError) {
        (self.stored, self.given) = (stored, given)
        guard !stored.isEmpty || !given.isEmpty else { return nil }
        var targets: [[UInt8]: Target] = [:]
        for setting in [stored, given] {
            var names: Set<String> = []
            for words in setting.split(separator: ";").map({ $0.split(separator: " ") }) where !words.isEmpty {
                let entry = try Entry(words)
                guard names.insert(entry.name).inserted else {
                    throw SettingError("notifications.targets has \(entry.name) twice")
                }
                let target = Target(name: Array(entry.name.utf8), way: try entry.way())
                targets[target.name] = entry.isEnabled ? target : nil
            }
        }
        self.targets = targets
    }

    package static func isName(_ name: String) -> Bool {
        1...256 ~= name.utf8.count
            && name.utf8.allSatisfy { ASCII.isLetter($0) || ASCII.isDigit($0) || "-_".utf8.contains($0) }
    }

    /// Whether a node of 1.0 would refuse these settings.
    package static func areUnknownToRelease1(in values: [String: String]) -> Bool {
        let stored = values[Setting.notificationTargets.rawValue] ?? ""
        return values[Setting.variableTargets.rawValue]?.isEmpty == false || stored.contains(" authorization=")
            || stored.contains(" enable=")
    }

    package subscript(name: [UInt8]) -> Target? { targets[name] }

    /// The name of a rule's target: the id in one of MinIO's ARNs if that names one, or else the ARN's last part.
    package func name(for rule: NotificationRules.Rule) -> [UInt8] {
        guard let id = rule.minioID, targets[id] != nil || targets[rule.target] == nil else { return rule.target }
        return id
    }

    /// The target of a new rule. At MinIO a webhook and a queue can have one id, and each has its own events.
    package func target(of rule: NotificationRules.Rule) -> Target? {
        guard let target = targets[name(for: rule)] else { return nil }
        guard case .webhook = target.way, target.name != rule.target else { return target }
        return rule.target.equals("webhook") ? target : nil
    }
}

extension NotificationTargets {
    /// One target as a setting spells it: `NAME=URL OPTION=VALUE…`.
    struct Entry {
        let name, url: String
        private var options: [String: String] = [:]

        private static let maxOptionLength = 255
        private static let maxAuthorizationLength = 4096

        var isBroker: Bool { url.hasPrefix("amqp://") || url.hasPrefix("amqps://") }
        var isEnabled: Bool { options["enable"] != "off" }

        /// The value of a webhook's `Authorization` header.
        var authorization: [UInt8]? {
            options["authorization"].map { PercentEncoding.decoded(Array($0.utf8)) }
                ?? options["token"].map { Array("Bearer \($0)".utf8) }
        }

        init(_ words: [Substring]) throws(SettingError) {
            let pair = words.first?.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false) ?? []
            guard pair.count == 2, isName(String(pair[0])) else {
                throw SettingError(
                    "notifications.targets takes \(Setting.Form.targets.rawValue); a name has letters, digits, - and _")
            }
            (name, url) = (String(pair[0]), String(pair[1]))
            let known = isBroker ? ["exchange", "key"] : ["token", "authorization"]
            for word in words.dropFirst() {
                let pair = word.split(separator: "=", maxSplits: 1).map { String($0) }
                let limit = pair.first == "authorization" ? Self.maxAuthorizationLength : Self.maxOptionLength
                guard pair.count == 2, known.contains(pair[0]) || word == "enable=off", pair[1].utf8.count <= limit,
                    pair[1].utf8.allSatisfy({ 33..<127 ~= $0 })
                else {
                    let forms = known.map { "\($0)=\($0.uppercased())" }.joined(separator: " or ")
                    throw SettingError(
                        "\(name) of notifications.targets has something that is not \(forms), or is too long")
                }
                options[pair[0]] = pair[1]
            }
        }

        func way() throws(SettingError) -> Way {
            guard isBroker else {
                guard let page = WebPage(url.utf8) else {
                    throw SettingError("\(name) of notifications.targets has no URL such as https://host/hook")
                }
                let scheme = page.place.isEncrypted ? "https" : "http"
                let url = "\(scheme)://\(page.place.authority)\(String(decoding: page.path, as: UTF8.self))"
                return .webhook(
                    try? Webhook(url, authorization: authorization.map { String(decoding: $0, as: UTF8.self) }))
            }
            guard let address = BrokerAddress(url) else {
                throw SettingError("\(name) of notifications.targets has no URL such as amqp://user:password@host/")
            }
            return .broker(Broker(address: address, exchange: options["exchange"] ?? "", key: options["key"] ?? name))
        }
    }
}
