import AMQP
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

    /// `nil` when nothing is set. Errors don't repeat what was set: it may have secrets in it.
    init?(_ values: SettingValues) throws(SettingError) {
        var targets: [[UInt8]: Target] = [:]
        for text in values.text(.notificationTargets).split(separator: ";") {
            let words = text.split(separator: " ")
            guard !words.isEmpty else { continue }
            let target = try Self.target(words)
            guard targets.updateValue(target, forKey: target.name) == nil else {
                throw SettingError(
                    "notifications.targets has \(String(decoding: target.name, as: UTF8.self)) twice")
            }
        }
        guard !targets.isEmpty else { return nil }
        self.targets = targets
    }

    private static func target(_ words: [Substring]) throws(SettingError) -> Target {
        let pair = words[0].split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let isName = pair[0].utf8.allSatisfy { ASCII.isLetter($0) || ASCII.isDigit($0) || "-_".utf8.contains($0) }
        guard pair.count == 2, isName, 1...256 ~= pair[0].utf8.count else {
            throw SettingError(
                "notifications.targets takes \(Setting.Form.targets.rawValue); a name has letters, digits, - and _")
        }
        let name = String(pair[0])
        let isBroker = pair[1].hasPrefix("amqp://") || pair[1].hasPrefix("amqps://")
        let options = try options(words.dropFirst(), of: name, isBroker ? ["exchange", "key"] : ["token"])
        guard isBroker else {
            guard let page = WebPage(pair[1].utf8) else {
                throw SettingError("\(name) of notifications.targets has no URL such as https://host/hook")
            }
            let scheme = page.place.isEncrypted ? "https" : "http"
            let url = "\(scheme)://\(page.place.authority)\(String(decoding: page.path, as: UTF8.self))"
            return Target(name: Array(name.utf8), way: .webhook(try? Webhook(url, token: options["token"])))
        }
        guard let address = BrokerAddress(String(pair[1])) else {
            throw SettingError("\(name) of notifications.targets has no URL such as amqp://user:password@host/")
        }
        let broker = Broker(address: address, exchange: options["exchange"] ?? "", key: options["key"] ?? name)
        return Target(name: Array(name.utf8), way: .broker(broker))
    }

    private static func options(
        _ words: ArraySlice<Substring>, of name: String, _ known: [String]
    ) throws(SettingError) -> [String: String] {
        var options: [String: String] = [:]
        for word in words {
            let pair = word.split(separator: "=", maxSplits: 1).map { String($0) }
            guard pair.count == 2, known.contains(pair[0]), 1...255 ~= pair[1].utf8.count,
                pair[1].utf8.allSatisfy({ 33..<127 ~= $0 })
            else {
                let forms = known.map { "\($0)=\($0.uppercased())" }.joined(separator: " or ")
                throw SettingError("\(name) of notifications.targets has something that is not \(forms)")
            }
            options[pair[0]] = pair[1]
        }
        return options
    }

    package subscript(name: [UInt8]) -> Target? { targets[name] }

    /// The name of a rule's target: the last part of its ARN, or the id in one of MinIO's if only that names a target.
    package func name(for rule: NotificationRules.Rule) -> [UInt8] {
        guard targets[rule.target] == nil, let id = rule.minioID, targets[id] != nil else { return rule.target }
        return id
    }
}
