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

    private static let holdMark = "hold"

    /// A retention that has ended is left out.
    init(_ object: ObjectHead, now: Int64) {
        retention = object.retention.flatMap { $0.until > now ? $0 : nil }
        isHeld = object.isHeld
    }

    /// For the receipt; empty if the version is not locked.
    var text: String { (retention.map { "\($0.mode.rawValue)\($0.until)" } ?? "") + (isHeld ? Self.holdMark : "") }

    /// Brings a copy from the lock in its receipt to this one. A retention at the remote is never shortened.
    func send(to bucket: RemoteBucket, key: [UInt8], _ receipt: Receipt, then: @escaping ReplicationCallback<Void>) {
        func request(_ method: String, _ resource: String) -> RemoteBucket.Request {
            RemoteBucket.Request(
                method: method, key: key, query: [(resource, []), ("versionId", Array(receipt.copy.utf8))])
        }
        func put(_ resource: String, _ xml: inout XMLWriter, then: @escaping ReplicationCallback<Void>) {
            var request = request("PUT", resource)
            request.body = .document(Array(xml.finish().readableBytesView))
            bucket.send(request) { then($0.map { _ in }) }
        }
        func sendHold() {
            guard isHeld != receipt.lock.hasSuffix(Self.holdMark) else { return then(.success(())) }
            var xml = XMLWriter("LegalHold")
            xml.add("Status", (isHeld ? "ON" : "OFF").utf8)
            put("legal-hold", &xml, then: then)
        }
        guard let retention else { return sendHold() }
        var xml = XMLWriter("Retention")
        xml.add("Mode", retention.mode.rawValue.utf8)
        xml.add("RetainUntilDate", SwiftTimestamp.s3(seconds: retention.until))
        put("retention", &xml) { result in
            guard case .failure(let refusal) = result, refusal.kind == .refused else {
                return result.orFail(then, sendHold)
            }
            // The remote also refuses if the copy is locked for longer already, as by its bucket's default.
            bucket.fetch(request("GET", "retention")) { found in
                guard case .success(let (document, _)) = found, let theirs = try? Retention.parse(document, now: 0),
                    theirs.until >= retention.until, theirs.mode == retention.mode || theirs.mode == .compliance
                else { return then(.failure(refusal)) }
                sendHold()
            }
        }
    }
}
