import CCurl
import Glibc

/// A server that takes mail, through libcurl.
package struct SMTPServer: Sendable {
    private let url: String
    private let usesTLS: Bool
    private let user, password: String?

    private static let maxLength = 1000
    private static let isLibraryReady = curl_initialize() == CURLE_OK

    /// With `usesTLS`, an `smtp://` server must offer STARTTLS.
    package init(url: String, usesTLS: Bool, user: String?, password: String?) throws(MailError) {
        guard url.utf8.count <= Self.maxLength,
            let match = url.wholeMatch(of: /(smtps?):\/\/(?:[A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(?::([0-9]+))?\/?/),
            match.2.map({ UInt16($0) ?? 0 }) != 0
        else { throw MailError("the mail server must be given as smtp://HOST:PORT or smtps://HOST:PORT") }
        guard (user == nil) == (password == nil) else { throw MailError("give both a user and a password, or neither") }
        guard usesTLS || password == nil && match.1 == "smtp" else {
            throw MailError("a password and smtps:// need TLS")
        }
        for case let word? in [user, password]
        where word.isEmpty || word.utf8.count > Self.maxLength || word.utf8.contains(where: { $0 < 32 }) {
            throw MailError("the user and the password must each be one line of up to \(Self.maxLength) bytes")
        }
        self.url = url
        self.usesTLS = usesTLS
        self.user = user
        self.password = password
    }

    /// Blocks until the server has accepted the mail for all recipients. `isCancelled` is asked every second.
    package func send(_ mail: MailMessage, timeout: Duration, isCancelled: @escaping () -> Bool) throws(MailError) {
        guard Self.isLibraryReady, let easy = curl_easy_init() else { throw MailError("libcurl cannot be started") }
        let deadline = ContinuousClock.now + timeout
        let transfer = MailTransfer(easy, mail.bytes) { isCancelled() || ContinuousClock.now > deadline }
        defer { transfer.close() }
        let strings: [(CURLoption, String?)] = [
            (CURLOPT_URL, url), (CURLOPT_PROTOCOLS_STR, "smtp,smtps"), (CURLOPT_PROXY, ""), (CURLOPT_USERNAME, user),
            (CURLOPT_PASSWORD, password), (CURLOPT_MAIL_FROM, "<\(mail.sender.text)>"),
            (CURLOPT_CAINFO, Self.variable("SSL_CERT_FILE")), (CURLOPT_CAPATH, Self.variable("SSL_CERT_DIR")),
        ]
        let numbers: [(CURLoption, Int)] = [
            (CURLOPT_USE_SSL, usesTLS ? MailTransfer.requiredTLS : 0), (CURLOPT_UPLOAD, 1), (CURLOPT_NOSIGNAL, 1),
            (CURLOPT_QUICK_EXIT, 1), (CURLOPT_NOPROGRESS, 0), (CURLOPT_INFILESIZE, mail.bytes.count),
            // QUIT is then a part of the transfer, and has its deadline.
            (CURLOPT_FORBID_REUSE, 1),
        ]
        for case (let option, let value?) in strings { try transfer.check(curl_set_string(easy, option, value)) }
        for (option, value) in numbers { try transfer.check(curl_set_number(easy, option, value)) }
        try transfer.run(to: mail.recipients)
    }

    private static func variable(_ name: String) -> String? {
        getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
    }
}

/// The memory and the callbacks that libcurl uses while it sends one mail.
private final class MailTransfer {
    private let easy: UnsafeMutableRawPointer
    private let mustEnd: () -> Bool
    private var unsent: ArraySlice<UInt8>
    private var recipients: UnsafeMutablePointer<curl_slist>?
    private let reason = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))

    /// `CURLUSESSL_ALL`, whose type differs between versions of libcurl.
    static let requiredTLS = 3

    init(_ easy: UnsafeMutableRawPointer, _ bytes: [UInt8], mustEnd: @escaping () -> Bool) {
        self.easy = easy
        self.mustEnd = mustEnd
        unsent = bytes[...]
        reason.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    }

    func run(to addresses: [MailAddress]) throws(MailError) {
        for address in addresses {
            guard let longer = curl_slist_append(recipients, "<\(address.text)>") else {
                throw MailError("out of memory")
            }
            recipients = longer
        }
        let read: curl_read_callback = { buffer, size, count, context in
            guard let transfer = MailTransfer.at(context) else { return 0 }
            let part = transfer.unsent.prefix(size * count)
            UnsafeMutableRawBufferPointer(start: buffer, count: part.count).copyBytes(from: part)
            transfer.unsent.removeFirst(part.count)
            return part.count
        }
        let progress: curl_xferinfo_callback = { context, _, _, _, _ in
            MailTransfer.at(context)?.mustEnd() == false ? 0 : 1
        }
        let open: curl_opensocket_callback = { _, _, address in curl_open_socket(address) }
        let context = Unmanaged.passUnretained(self).toOpaque()
        let pointers: [(CURLoption, UnsafeMutableRawPointer?)] = [
            (CURLOPT_MAIL_RCPT, UnsafeMutableRawPointer(recipients)),
            (CURLOPT_ERRORBUFFER, UnsafeMutableRawPointer(reason)),
            (CURLOPT_READDATA, context), (CURLOPT_XFERINFODATA, context),
            (CURLOPT_READFUNCTION, unsafeBitCast(read, to: UnsafeMutableRawPointer.self)),
            (CURLOPT_XFERINFOFUNCTION, unsafeBitCast(progress, to: UnsafeMutableRawPointer.self)),
            (CURLOPT_OPENSOCKETFUNCTION, unsafeBitCast(open, to: UnsafeMutableRawPointer.self)),
        ]
        for (option, value) in pointers { try check(curl_set_pointer(easy, option, value)) }
        try check(curl_easy_perform(easy))
    }

    func check(_ code: CURLcode) throws(MailError) {
        guard code != CURLE_OK else { return }
        guard code != CURLE_ABORTED_BY_CALLBACK else { throw MailError("the mail server has not responded in time") }
        guard code != CURLE_WEIRD_SERVER_REPLY || !unsent.isEmpty else {
            throw MailError("the mail server has rejected the message")
        }
        throw MailError(reason.pointee == 0 ? String(cString: curl_easy_strerror(code)) : String(cString: reason))
    }

    func close() {
        withExtendedLifetime(self) { curl_easy_cleanup(easy) }
        curl_slist_free_all(recipients)
        reason.deallocate()
    }

    private static func at(_ context: UnsafeMutableRawPointer?) -> MailTransfer? {
        context.map { Unmanaged<MailTransfer>.fromOpaque($0).takeUnretainedValue() }
    }
}
