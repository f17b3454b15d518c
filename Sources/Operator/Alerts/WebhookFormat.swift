import HTTPClient
import JSON

/// What a webhook's receiver expects.
package enum WebhookFormat: String, CaseIterable, StoredValue {
    /// Ringfort's own.
    case json
    case discord
    case googleChat = "google-chat"
    case slack

    /// Of one round, which stays within the receivers' rate limits. Further alerts wait for the next.
    static let maxRequests = 5
    /// Google Chat takes one message a second.
    static let pause = Duration.milliseconds(1100)

    /// The format of a well-known service, or else `json`.
    init(url: String) {
        self = .json
        guard let url = HTTPURL(url) else { return }
        let domain = url.host.split(separator: ".").suffix(2).joined(separator: ".")
        if ["discord.com", "discordapp.com"].contains(domain) { self = .discord }
        if url.host == "chat.googleapis.com" { self = .googleChat }
        if url.host == "hooks.slack.com", url.path.hasPrefix("/services/") { self = .slack }
    }

    /// The URL to post to.
    func endpoint(_ text: String) -> String {
        guard self == .discord, let url = HTTPURL(text) else { return text }
        // Discord takes Slack's format there, with no control over mentions.
        let base = url.description.dropLast(url.path.hasSuffix("/slack") ? "/slack".count : 0)
        // Without `wait`, Discord reports success for a message that it drops.
        let query = (url.query ?? "").split(separator: "&").filter { !$0.hasPrefix("wait=") } + ["wait=true"]
        return "\(base)?\(query.joined(separator: "&"))"
    }

    /// One for each request.
    func bodies(_ message: AlertMessage, from origin: AlertMessage.Origin) -> [JSONValue] {
        guard let maxBytes else { return [message.json(origin)] }
        return Self.split(message.chatText(origin), maxBytes: maxBytes).map { text -> JSONValue in
            guard self == .discord else { return ["text": .string(text)] }
            let suppressEmbeds = 4
            return [
                "content": .string(text), "allowed_mentions": ["parse": .array([])], "flags": .integer(suppressEmbeds),
            ]
        }
    }

    /// The first alerts of a message, as many as one round may send.
    func portion(of message: AlertMessage) -> AlertMessage {
        guard maxBytes != nil else { return message }
        let origin = AlertMessage.Origin(clusterID: "", node: "", time: 0)
        var portion = message
        var count = message.raised.count + message.resolved.count
        // The origin's names may take one more request.
        while count > 1, bodies(portion, from: origin).count >= Self.maxRequests {
            count = count * 3 / 4
            portion.raised = Array(message.raised.prefix(count))
            portion.resolved = Array(message.resolved.prefix(count - portion.raised.count))
        }
        return portion
    }

    /// The receivers count characters, of which there are never more than bytes.
    private var maxBytes: Int? {
        switch self {
        case .json: nil
        case .discord: 2000
        case .googleChat, .slack: 4000
        }
    }

    /// Splits between lines, or else between characters. No part is blank, which the receivers refuse.
    static func split(_ text: String, maxBytes: Int) -> [String] {
        var rest = Array(text.utf8)[...]
        var parts: [String] = []
        while !rest.isEmpty {
            var end = rest.endIndex
            if rest.count > maxBytes {
                end = rest.prefix(maxBytes).lastIndex(of: 10).map { $0 + 1 } ?? rest.startIndex + maxBytes
                while rest[end] & 0xC0 == 0x80 { end -= 1 }
            }
            let part = String(decoding: rest[..<end], as: UTF8.self)
            if !part.allSatisfy(\.isWhitespace) { parts.append(part) }
            rest = rest[end...]
        }
        return parts
    }
}
