import Daemon
import Dates
import Glibc
import HTTPClient
import LocalNode

/// Sends the journal's records to syslog or a webhook, in order and at least once. Blocks.
struct AuditForwarder: Sendable {
    let journal: AuditJournal
    let client = HTTPClient()

    private static let maxBytes = 256 << 10
    private static let timeoutSeconds = 5
    private static let policy = Webhook.Policy(
        addresses: .all, timeout: .seconds(30), maxResponseBytes: 1 << 20, contentType: "application/x-ndjson")
    /// The facility "log audit" and the severity "informational" (RFC 5424 6.2.1).
    private static let priority = 13 * 8 + 6

    /// Sends the next records. False if there are no more for now.
    func sendSome(to destination: AuditSettings.Destination, node: String) throws -> Bool {
        let (folder, openFile) = (journal.folder, journal.openFile)
        let progress = folder.progress
        guard let file = try folder.files().first(where: { $0.number >= progress.forwardFile }) else { return false }
        let offset = file.number == progress.forwardFile ? progress.forwardOffset : 0
        let count = min(max(file.size - offset, 0), Self.maxBytes)
        let bytes = try folder.read(file.number, from: offset, count: count)
        // What has no line feed is being written, or else was torn.
        guard let length = bytes.lastIndex(of: 10).map({ $0 + 1 }) ?? (bytes.count == Self.maxBytes ? bytes.count : nil)
        else {
            if file.number < openFile { folder.noteForwarded(file: file.number + 1, offset: 0) }
            return file.number < openFile
        }
        try send(AuditLine.all(in: bytes), to: destination, node: node)
        folder.noteForwarded(file: file.number, offset: offset + length)
        return true
    }

    private func send(_ lines: [AuditLine], to destination: AuditSettings.Destination, node: String) throws {
        guard !lines.isEmpty else { return }
        switch destination {
        case .webhook(let webhook):
            let status = try webhook.post(lines.reduce(into: []) { $0 += $1.bytes }, Self.policy, through: client)
            guard status.isDelivered else { throw CommandError("it responded with status \(status.code)") }
        case .syslog(let host, let port, let isTCP):
            let origin = String(decoding: node.utf8.filter { $0 > 32 && $0 < 127 }.prefix(255), as: UTF8.self)
            let messages = lines.map { line in
                let time = Moment.text(Int64(line.time / 1_000_000)).dropLast()
                let head = "<\(Self.priority)>1 \(time).\((line.time % 1_000_000).padded(toDigits: 6))Z"
                return Array("\(head) \(origin.isEmpty ? "-" : origin) ringfort - audit - ".utf8)
                    + line.bytes.dropLast(isTCP ? 0 : 1)
            }
            let socket = try NameCache.shared.connect(
                to: host, port: port, isTCP: isTCP, timeoutSeconds: Self.timeoutSeconds)
            defer { close(socket) }
            for message in isTCP ? [messages.reduce(into: []) { $0 += $1 }] : messages {
                guard Glibc.send(socket, message, message.count, Int32(MSG_NOSIGNAL)) == message.count else {
                    throw CommandError(errno == ECONNREFUSED ? "nothing listens there" : "it does not take the records")
                }
            }
            try Self.confirm(socket, isTCP: isTCP)
        }
    }

    /// Syslog has no acknowledgements. A TCP receiver closes its side once it has read all, and a host at which nothing
    /// listens for UDP may say so.
    private static func confirm(_ socket: Int32, isTCP: Bool) throws {
        var (event, byte) = (pollfd(fd: socket, events: Int16(POLLIN), revents: 0), UInt8(0))
        if isTCP { shutdown(socket, Int32(SHUT_WR)) }
        guard poll(&event, 1, isTCP ? Int32(timeoutSeconds) * 1000 : 20) > 0 else {
            if isTCP { throw CommandError("it does not read the records") }
            return
        }
        guard recv(socket, &byte, 1, Int32(MSG_DONTWAIT)) >= 0 else {
            throw CommandError(CommandError.systemText(errno))
        }
    }
}
