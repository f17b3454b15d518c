import Encoding

/// Why a mail has not been sent. It never has a password.
package struct MailError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// An ASCII address without a display name, which is safe in a header and in an SMTP command.
package struct MailAddress: Sendable {
    let text: String

    /// RFC 5321 4.5.3.1.3.
    private static let maxLength = 254

    package init(_ text: String) throws(MailError) {
        guard text.utf8.count <= Self.maxLength,
            text.split(separator: "@", omittingEmptySubsequences: false).map(\.isEmpty) == [false, false],
            text.utf8.allSatisfy({ 33..<127 ~= $0 && !"()<>[]:;\\,\"".utf8.contains($0) })
        else { throw MailError("\(SavedText.quoted(text.utf8)) is not an address such as ops@example.com") }
        self.text = text
    }
}

/// A plain-text mail.
package struct MailMessage: Sendable {
    let sender: MailAddress
    let recipients: [MailAddress]
    /// As in RFC 5322.
    let bytes: [UInt8]

    private static let maxSubjectLength = 200
    private static let lineLength = 76

    /// - Parameters:
    ///   - subject: what is not printable ASCII is replaced.
    ///   - time: in seconds since 1970.
    package init(from sender: MailAddress, to recipients: [MailAddress], subject: String, body: String, time: Int64) {
        self.sender = sender
        self.recipients = recipients
        let title = subject.utf8.prefix(Self.maxSubjectLength).map { 32..<127 ~= $0 ? $0 : UInt8(ascii: "?") }
        let domain = sender.text.drop { $0 != "@" }
        let headers = [
            "Date: \(Self.date(time))", "From: Ringfort <\(sender.text)>",
            "To: \(recipients.map(\.text).joined(separator: ",\r\n "))",
            "Subject: \(String(decoding: title, as: UTF8.self))",
            "Message-ID: <\(time).\(UInt64.random(in: 0 ... .max))\(domain)>", "Auto-Submitted: auto-generated",
            "MIME-Version: 1.0", "Content-Type: text/plain; charset=utf-8", "Content-Transfer-Encoding: base64",
        ]
        let digits = ByteText.base64(body.replacing("\n", with: "\r\n").utf8)
        let lines = stride(from: 0, to: digits.count, by: Self.lineLength).map {
            String(decoding: digits[$0...].prefix(Self.lineLength), as: UTF8.self)
        }
        bytes = Array((headers + [""] + lines + [""]).joined(separator: "\r\n").utf8)
    }

    private static func date(_ time: Int64) -> String {
        let date = CivilDate(epochSeconds: time)
        let months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"]
        let clock = [date.hour, date.minute, date.second].map { String(100 + $0).dropFirst() }.joined(separator: ":")
        return "\(date.day) \(months[date.month - 1]) \(date.year) \(clock) +0000"
    }
}
