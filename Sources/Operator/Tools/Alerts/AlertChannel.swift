import HTTPClient
import JSON
import LocalNode
import Mail
import PlatformKit

/// Where alerts go: to a mail server or to a webhook.
package struct AlertChannel: StoredValue {
    /// What only mail needs.
    package struct MailSettings: StoredValue {
        let sender: String
        let recipients: [String]
        let user: String?
        let isPlaintext: Bool

        package init(sender: String, recipients: [String], user: String?, isPlaintext: Bool) {
            self.sender = sender
            self.recipients = recipients
            self.user = user
            self.isPlaintext = isPlaintext
        }
    }

    /// A channel that is replaced gets a new one, and so all open alerts.
    package let id: String
    package let name: String
    private let url: String
    /// The SMTP password, or the webhook's bearer token.
    private let secret: String?
    private let mail: MailSettings?

    private static let timeout = Duration.seconds(20)
    private static let maxRecipients = 20
    private static let maxWebhookBytes = 4096
    private static let policy = Webhook.Policy(
        addresses: .all, timeout: timeout, maxResponseBytes: 16 << 20, headers: [HTTPField("Connection", "close")])

    /// Without `mail`, it is a webhook. Throws if a value is invalid.
    package init(name: String, url: String, secret: String?, mail: MailSettings?) throws {
        guard name.wholeMatch(of: /[a-z0-9][a-z0-9-]{0,39}/) != nil else {
            throw CommandError("a channel's name has up to 40 lower-case letters, digits and hyphens")
        }
        id = String(UInt64.random(in: 0 ... .max), radix: 36)
        self.name = name
        self.url = url
        self.secret = secret
        self.mail = mail
        if let mail {
            guard 1...Self.maxRecipients ~= mail.recipients.count else {
                throw CommandError("a channel has 1 to \(Self.maxRecipients) recipients")
            }
            for address in mail.recipients + [mail.sender] { _ = try MailAddress(address) }
            _ = try server(mail)
        } else {
            _ = try webhook()
        }
    }

    package var kind: String { mail == nil ? "webhook" : "mail" }

    /// Without a webhook's path, which is often its secret.
    package var destination: String {
        mail.map { "\($0.recipients.joined(separator: ", ")) through \(url)" } ?? (try? webhook())?.description ?? "-"
    }

    /// Blocks until it is accepted, the time is up, or `client` is closed.
    func send(_ message: AlertMessage, from origin: AlertMessage.Origin, client: HTTPClient) throws {
        guard let mail else {
            let status = try webhook().post(message.json(origin).encoded, Self.policy, through: client)
            guard status.isDelivered else { throw CommandError("\(destination) has responded with \(status.code)") }
            return
        }
        let letter = try MailMessage(
            from: MailAddress(mail.sender), to: mail.recipients.map { try MailAddress($0) },
            subject: message.title(origin), body: message.text(origin), time: origin.time)
        try server(mail).send(letter, timeout: Self.timeout) { client.isClosed }
    }

    private func server(_ mail: MailSettings) throws -> SMTPServer {
        try SMTPServer(url: url, usesTLS: !mail.isPlaintext, user: mail.user, password: secret)
    }

    private func webhook() throws -> Webhook {
        do { return try Webhook(url, token: secret, maxBytes: Self.maxWebhookBytes) } catch {
            throw CommandError(error.description)
        }
    }
}
