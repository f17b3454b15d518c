import Access
package import Daemon
package import NIOCore
package import StorageWire

/// An object whose bytes may be read; see `ObjectPermit.open`. Its replicas are released with it.
package final class OpenObject {
    package let permit: ObjectPermit
    package let options: ReadOptions
    /// As a reader sees it.
    package let view: ObjectView
    /// Set if another site gets the bytes of an SSE-C object as they are stored.
    package let ciphertext: Ciphertext?
    let stored: OpenRecord

    /// - Parameter stored: unlocked, unless there is a `ciphertext`.
    init(
        _ permit: ObjectPermit, _ options: consuming ReadOptions, _ stored: consuming OpenRecord,
        _ view: consuming ObjectView, ciphertext: Ciphertext? = nil
    ) {
        self.permit = permit
        self.options = options
        self.stored = stored
        self.view = view
        self.ciphertext = ciphertext
    }

    deinit { stored.close() }

    package var request: ProxyRequest { permit.request }
    /// As it is stored.
    package var head: ObjectHead { stored.record.head }
    package var reply: ObjectReply { stored.record.reply }
    package var type: StoredType { stored.record.type }
    /// When it was last changed, as the request's API sees it.
    package var modified: Timestamp { stored.record.modified(for: request.call.api) }
    /// What `Last-Modified` shows.
    package var date: ObjectDate { request.date(of: modified) }

    /// The bytes that a reader gets, in order.
    ///
    /// - Parameter onEncryptedSegment: see `SegmentStream`.
    package func stream(
        _ range: Range<Int64>, outlet: (any CachedBytesOutlet)? = nil,
        onEncryptedSegment: ((ObjectHead) -> Void)? = nil, onChunk: @escaping (ByteBuffer) -> Void,
        onEnd: @escaping (Bool) -> Void
    ) -> any BodyStream {
        guard case .segments(let source) = view.body else {
            return stored.stream(range, outlet: outlet, onChunk: onChunk, onEnd: onEnd)
        }
        let locator = permit.locator.renaming(for: stored.head)
            .includingParts(of: view.upload, at: stored.target)
            .preferringCopies(view.segmentCopies, at: stored.target, permit.loop)
        return SegmentStream(
            permit.loop, source(), range: range, of: view.account, locator: locator, key: options.customerKey,
            keyUser: request, keepsCiphertext: ciphertext != nil, outlet: outlet,
            onEncryptedSegment: onEncryptedSegment, onChunk: onChunk, onEnd: onEnd)
    }
}

extension ObjectRecord {
    /// When it was last changed, as an API sees it. A Swift POST does not count for S3.
    func modified(for api: API) -> Timestamp { api == .s3 ? type.modified ?? reply.timestamp : reply.timestamp }
}
