import HTTPClient
import NIOCore
import S3Protocol
import StorageWire

/// A version's retention and legal hold, on their way to its copy.
///
/// They follow the bytes in requests of their own, so that a remote without object lock still gets the version.
struct ReplicaLock {
    private let retention: Retention?
    private let isHeld: Bool

    private static let holdSuffix = "hold"

    /// A retention that has ended is left out.
    init(_ object: ObjectHead, now: Int64) {
        retention = object.retention.flatMap { $0.until > now ? $0 : nil }
        isHeld = object.isHeld
    }

    /// For the receipt; empty if the version is not locked.
    var text: String { (retention.map { "\($0.mode.rawValue)\($0.until)" } ?? "") + (isHeld ? Self.holdSuffix : "") }

    /// Brings a copy from the lock in its receipt to this one. A retention at the remote is never shortened.
    func send(to bucket: RemoteBucket, key: [UInt8], _ receipt: Receipt) async throws(ReplicationFailure) {
        func request(_ method: String, _ resource: String, body: ByteBuffer? = nil) -> RemoteBucket.Request {
            RemoteBucket.Request(
                method: method, key: key, query: [(resource, []), ("versionId", Array(receipt.copy.utf8))],
                body: body.map { .document(Array($0.readableBytesView)) } ?? .none)
        }
        if let retention {
            var xml = XMLWriter("Retention")
            xml.add("Mode", retention.mode.rawValue.utf8)
            xml.add("RetainUntilDate", SwiftTimestamp.s3(seconds: retention.until))
            do {
                try await bucket.send(request("PUT", "retention", body: xml.finish()))
            } catch {
                // The remote also refuses if the copy is locked for longer already, as by its bucket's default.
                guard error.kind == .refused, let reply = try? await bucket.fetch(request("GET", "retention")),
                    let theirs = try? Retention.parse(reply.document, now: 0), theirs.until >= retention.until,
                    theirs.mode == retention.mode || theirs.mode == .compliance
                else { throw error }
            }
        }
        if isHeld != receipt.lock.hasSuffix(Self.holdSuffix) {
            var xml = XMLWriter("LegalHold")
            xml.add("Status", (isHeld ? "ON" : "OFF").utf8)
            try await bucket.send(request("PUT", "legal-hold", body: xml.finish()))
        }
    }
}
