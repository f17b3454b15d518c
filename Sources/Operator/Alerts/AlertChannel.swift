import Glibc
import HTTPClient
import JSON
import LocalNode
import Mail

/// Where alerts go: to a mail server or to a webhook.
package struct AlertChannel: StoredValue {
    /// What only mail needs.
    package struct MailSettings: StoredValue {
        let sender: String
        let recipients: [String]
        let user: String?
        let isPlaintext: Bool
        let helo: String?
        let oauth: OAuthClient?

        package init(
            sender: String, recipients: [String], user: String?, isPlaintext: Bool, helo: String? = nil,
            oauth: OAuthClient? = nil
        ) {
            self.sender = sender
            self.recipients = recipients
            self.user = user
            self.isPlaintext = isPlaintext
            self.helo = helo
            self.oauth = oauth
        }
    }

    /// A channel that is replaced gets a new one, and so all open alerts.
    package let id: String
    package let name: String
    private let url: String
    /// The SMTP password, the OAuth client's secret, or the webhook's bearer token.
    private let secret: String?
    private let mail: MailSettings?
    /// `nil` leaves it to the URL.
    private let format: WebhookFormat?

    private static let timeout = Duration.seconds(20)
    private static let maxRecipients = 20
    private static let maxWebhookBytes = 4096

    /// Without `mail`, it is a webhook. Throws if a value is invalid.
    package init(name: String, url: String, secret: String?, mail: MailSettings?, format: WebhookFormat? = nil) throws {
        guard name.wholeMatch(of: /[a-z0-9][a-z0-9-]{0,39}/) != nil else {
            throw CommandError("a channel's name has up to 40 lower-case letters, digits and hyphens")
        }
        id = String(UInt64.random(in: 0 ... .max), radix: 36)
        self.name = name
        self.url = url
        self.secret = secret
        self.mail = mail
        self.format = format
        if let mail {
            guard 1...Self.maxRecipients ~= mail.recipients.count else {
                throw CommandError("a channel has 1 to \(Self.maxRecipients) recipients")
            }
            for address in mail.recipients + [mail.sender] { _ = try MailAddress(address) }
            _ = try server(mail)
        } else {
            _ = try webhook(url, maxBytes: Self.maxWebhookBytes)
        }
    }

    package var kind: String { mail == nil ? "webhook" : "mail" }

    /// Without a webhook's path, which is often its secret.
    package var destination: String {
        mail.map { "\($0.recipients.joined(separator: ", ")) through \(url)" } ?? HTTPURL(url)?.authority ?? "-"
    }

    /// What the channel takes of a message in one round.
    func portion(of message: AlertMessage) -> AlertMessage { mail == nil ? chosenFormat.portion(of: message) : message }

    /// Blocks until it is accepted, the time is up, or `client` is closed.
    func send(_ message: AlertMessage, from origin: AlertMessage.Origin, client: HTTPClient) throws {
        let deadline = ContinuousClock.now + Self.timeout
        guard let mail else { return try post(chosenFormat.bodies(message, from: origin), by: deadline, client) }
        let letter = try MailMessage(
            from: MailAddress(mail.sender), to: mail.recipients.map { try MailAddress($0) },
            subject: message.title(origin), body: message.text(origin), time: origin.time)
        var token: String?
        if let oauth = mail.oauth, let secret {
            token = try oauth.token(secret: secret, deadline: deadline, client: client)
        }
        try server(mail).send(letter, token: token, deadline: deadline) { client.isClosed }
    }

    private var chosenFormat: WebhookFormat { format ?? WebhookFormat(url: url) }

    private func post(_ bodies: [JSONValue], by deadline: ContinuousClock.Instant, _ client: HTTPClient) throws {
        let receiver = try webhook(chosenFormat.endpoint(url), maxBytes: HTTPURL.maxLength)
        var next = ContinuousClock.now
        for body in bodies {
            while ContinuousClock.now < next, !client.isClosed { usleep(50_000) }
            let policy = Webhook.Policy(
                addresses: .all, timeout: ContinuousClock.now.duration(to: deadline), maxResponseBytes: 16 << 20,
                headers: [HTTPField("Connection", "close")])
            let status = try receiver.post(body.encoded, policy, through: client)
            guard status.isDelivered else { throw CommandError("\(destination) has responded with \(status.code)") }
            next = .now + WebhookFormat.pause
        }
    }

    private func server(_ mail: MailSettings) throws -> SMTPServer {
        try SMTPServer(url: url, usesTLS: !mail.isPlaintext, user: mail.user, password: secret, helo: mail.helo)
    }

    private func webhook(_ url: String, maxBytes: Int) throws -> Webhook {
        do { return try Webhook(url, token: secret, maxBytes: maxBytes) } catch {
            throw CommandError(error.description)
        }
    }
}
