import Access
import Daemon
package import HTTPServer
import NIOCore
import StorageWire

/// Sends an object to the client.
extension OpenObject {
    /// What a response has of the object.
    package enum Content {
        case whole
        case range(Range<UInt64>)
        /// As `multipart/byteranges`.
        case ranges([Range<UInt64>], MultipartByteRanges)

        /// The response's `Content-Type`, if that is not the object's.
        package var contentType: ArraySlice<UInt8>? {
            if case .ranges(_, let parts) = self { parts.contentType[...] } else { nil }
        }
    }

    /// What the request's conditions, range and part number make of it.
    package enum Selection {
        case content(Content)
        case notModified
        case preconditionFailed
        case unsatisfiableRange
        case noSuchPart
    }

    /// Applies the request's conditions, range and part number.
    package func select() -> Selection {
        request.objectSize = view.size
        let preconditions = Preconditions(request.head)
        if !preconditions.isEmpty {
            let outcome =
                request.call.api == .s3
                ? preconditions.evaluateInOrder(etag: view.etag, modified: date)
                : preconditions.evaluate(etag: view.etag, modified: date)
            if outcome != .proceed { return outcome == .notModified ? .notModified : .preconditionFailed }
        }
        if let part = view.part { return part.range.map { .content(.range($0)) } ?? .noSuchPart }
        guard let size = view.size, let header = request.head.value(of: "range"),
            preconditions.allowsRange(etag: view.etag, modified: date)
        else { return .content(.whole) }
        switch RangeHeader.resolve(header, size: size) {
        case .whole: return .content(.whole)
        case .single(let range): return .content(.range(range))
        case .unsatisfiable: return .unsatisfiableRange
        case .multiple(let ranges):
            guard view.takesRanges else { return .content(.whole) }
            let parts = MultipartByteRanges(
                ranges: ranges, size: size, objectType: Array(view.contentType),
                boundary: request.gateway.randomBoundary())
            return .content(.ranges(ranges, parts))
        }
    }

    /// Returns the response for a small object. Any other is sent from here, at the client's pace.
    ///
    /// - Parameter status: for the whole object, such as 404 for a website's error page.
    package func send(_ content: Content, _ headers: consuming ResponseHeaders, status: HTTPStatus = .ok) async throws
        -> ProxyResponse
    {
        if permit.plan.events != nil, status == .ok {
            await permit.reportRead(of: head, etag: view.etag, size: view.size)
        }
        var (status, range) = (status, 0..<(view.size ?? UInt64(Int64.max)))
        switch content {
        case .whole: break
        case .range(let wanted):
            range = wanted
            // No Content-Range can describe an empty part.
            guard !range.isEmpty else { break }
            status = .partialContent
            headers.append("Content-Range", bytes: RangeHeader.contentRange(range, size: view.size ?? 0))
        case .ranges(let ranges, let parts):
            return try await stream(
                Self.pieces(ranges, parts), .partialContent, headers, Int64(clamping: parts.totalLength))
        }
        if request.head.method != .head, let body = inlineBody {
            if request.throttle?.admitsDownload(of: request, isStreamed: false) == false { throw RateLimits.refusal }
            request.gateway.metrics.bytesOut.add(UInt64(range.count))
            let bytes = body.getSlice(at: body.readerIndex + Int(range.lowerBound), length: range.count)
            return ProxyResponse(status, headers, body: bytes)
        }
        let pieces: [BodySender.Piece] =
            range.isEmpty ? [] : [.object(Int64(range.lowerBound)..<Int64(range.upperBound))]
        return try await stream(pieces, status, headers, view.size == nil ? nil : Int64(clamping: range.count))
    }

    /// The whole object, if it is at hand.
    private var inlineBody: ByteBuffer? {
        switch view.body {
        case .own: stored.record.reply.body
        case .segments: nil
        case .text(let text): text
        }
    }

    private static func pieces(_ ranges: [Range<UInt64>], _ parts: MultipartByteRanges) -> [BodySender.Piece] {
        var pieces: [BodySender.Piece] = []
        for (index, range) in ranges.enumerated() {
            pieces.append(.bytes(ByteBuffer(bytes: parts.partHeader(index))))
            pieces.append(.object(Int64(range.lowerBound)..<Int64(range.upperBound)))
            pieces.append(.bytes(ByteBuffer(staticString: MultipartByteRanges.partEnd)))
        }
        return pieces + [.bytes(ByteBuffer(bytes: parts.end))]
    }

    private func stream(
        _ pieces: [BodySender.Piece], _ status: HTTPStatus, _ headers: ResponseHeaders, _ length: Int64?
    )
        async throws -> ProxyResponse
    {
        let (request, exchange) = (request, request.exchange)
        guard request.head.method != .head, !pieces.isEmpty else {
            request.startResponse(status, headers, contentLength: length)
            return request.finishResponse(status)
        }
        if request.throttle?.admitsDownload(of: request, isStreamed: true) == false { throw RateLimits.refusal }
        guard exchange.reserveStream(BodySender.length(of: pieces)) else { throw OperationError.noMemory }
        let sender = BodySender(pieces, inline: inlineBody, exchange: exchange) { [self] range, onChunk, onEnd in
            let paced = request.throttle?.pace(
                { self.stream(range, onChunk: $0, onEnd: $1) }, onChunk: onChunk, onEnd: onEnd)
            return paced ?? stream(range, outlet: exchange, onChunk: onChunk, onEnd: onEnd)
        }
        request.sender = sender
        defer { request.sender.take()?.cancel() }
        for case .object(let range) in pieces where length != nil {
            request.gateway.metrics.bytesOut.add(UInt64(range.count))
        }
        // The response begins only when its first bytes are known to be there.
        guard try await request.waitWhileConnected(sender.prepare) else { throw sender.failure }
        request.startResponse(status, headers, contentLength: length)
        guard try await request.waitWhileConnected(sender.start) else { throw OperationError(.unavailable) }
        return request.finishResponse(status)
    }
}
