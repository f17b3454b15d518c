import Glibc
import HTTPClient
import Throttling

/// A GET that is repeated after a passing failure, and continues where it broke off. Blocks.
final class ResumingDownload {
    private let client: HTTPClient
    private let request: HTTPClientRequest
    private var stream: HTTPResponseStream
    let status: Int
    let length: Int64?
    /// A strong ETag or else the date of the first response. The rest is asked for only if it is still the same.
    private let validator: String?
    private var offset: Int64 = 0
    /// Of the bytes so far. A server that sends everything again must send the same ones.
    private var digest = Hasher()
    private let confirmsEnd: Bool
    /// How often the body has seemed to end.
    private var ends = 0
    private var failures = 0
    private var offsetAtFailure: Int64 = 0

    private static let passingStatuses = [408, 429, 500, 502, 503, 504]
    private static let maxFirstAttempts = 3
    /// In a row, with less than `minProgress` bytes between them. The pauses add up to half a minute.
    private static let maxFailures = 7
    private static let backoff = Backoff(first: Duration.milliseconds(250), limit: .seconds(16))
    private static let minProgress: Int64 = 1 << 20

    /// Returns when the head of a response is there, whatever its status.
    ///
    /// - Parameter confirmsEnd: whether to ask again for the rest of a body whose end looks like a broken connection.
    init(_ request: HTTPClientRequest, client: HTTPClient, confirmsEnd: Bool = false) throws {
        self.confirmsEnd = confirmsEnd
        self.client = client
        self.request = request
        var attempts = 1
        stream = try client.open(request)
        while Self.passingStatuses.contains(stream.head.status), attempts < Self.maxFirstAttempts {
            Self.pause(after: attempts, client)
            attempts += 1
            stream = try client.open(request)
        }
        status = stream.head.status
        length = stream.head.header("Content-Length").flatMap { Int64($0) }
        validator =
            stream.head.header("ETag").flatMap { $0.hasPrefix("W/") ? nil : $0 } ?? stream.head.header("Last-Modified")
    }

    /// `nil` after the last piece.
    func next() throws -> [UInt8]? {
        var isBroken = false
        while true {
            do {
                guard let piece = try isBroken ? reopen() : stream.next() ?? confirmEnd() else { return nil }
                offset += Int64(piece.count)
                piece.withUnsafeBytes { digest.combine(bytes: $0) }
                return piece
            } catch let error as HTTPClientError where [.interrupted, .unreachable, .timedOut].contains(error.kind) {
                let hasProgressed = offset - offsetAtFailure >= Self.minProgress
                failures = hasProgressed ? 1 : failures + 1
                offsetAtFailure = offset
                // A server that only trickles must not hold the thread.
                guard failures <= Self.maxFailures, hasProgressed || error.kind != .timedOut, !client.isClosed else {
                    throw error
                }
                Self.pause(after: failures, client)
                isBroken = true
            }
        }
    }

    /// Returns the next piece if the body has not ended after all.
    ///
    /// In plain HTTP, a body with neither a length nor chunks ends when its connection does (RFC 9112 6.3).
    private func confirmEnd() throws -> [UInt8]? {
        let isDelimited = ["Content-Length", "Transfer-Encoding"].contains { stream.head.header($0) != nil }
        guard confirmsEnd, !request.url.isTLS, !isDelimited else { return nil }
        ends += 1
        guard ends <= Self.maxFailures else {
            throw HTTPClientError(.invalidRequest, "the download broke off too often")
        }
        return try reopen()
    }

    /// Returns the first piece after `offset`.
    private func reopen() throws -> [UInt8]? {
        var rest = request
        if let validator { rest.headers += [HTTPField("Range", "bytes=\(offset)-"), HTTPField("If-Range", validator)] }
        stream = try client.open(rest)
        let head = stream.head
        let changed = HTTPClientError(.invalidRequest, "the download broke off, and the file has changed since")
        switch head.status {
        case 206:
            let validators = [head.header("ETag"), head.header("Last-Modified")].compactMap { $0 }
            guard head.header("Content-Range")?.hasPrefix("bytes \(offset)-") == true,
                validators.isEmpty || validators.contains(validator ?? "")
            else { throw changed }
            return try stream.next()
        case 200:
            var (skipped, again) = (Int64(0), Hasher())
            var remainder: ArraySlice<UInt8> = []
            while skipped < offset {
                guard let piece = try stream.next() else { throw changed }
                let known = piece.prefix(Int(min(offset - skipped, Int64(piece.count))))
                known.withUnsafeBytes { again.combine(bytes: $0) }
                skipped += Int64(known.count)
                remainder = piece.dropFirst(known.count)
            }
            guard again.finalize() == digest.finalize() else { throw changed }
            return try remainder.isEmpty ? stream.next() : Array(remainder)
        case 416 where length == nil: return nil
        default:
            throw HTTPClientError(
                Self.passingStatuses.contains(head.status) ? .interrupted : .invalidRequest,
                "the download broke off, and the server then responded with status \(head.status)")
        }
    }

    private static func pause(after failures: Int, _ client: HTTPClient) {
        let end = ContinuousClock.now + backoff.delay(afterFailures: failures)
        while ContinuousClock.now < end, !client.isClosed { usleep(50_000) }
    }
}
