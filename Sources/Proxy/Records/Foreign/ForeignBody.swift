import Access
import NIOCore
import StorageWire

/// The bytes of a record at a source, encrypted as they are to be stored here. Bound to its event loop.
final class ForeignBody {
    private let base: ForeignBase
    private let key: [UInt8]
    private let version: ForeignVersion
    /// Of the version. A part has some of its bytes.
    private let extent: Range<Int64>
    private let cipher: BodyCipher?
    private let expectedMD5: [UInt8]?
    /// Known once all bytes have been read in order.
    private(set) var md5: [UInt8]?
    /// Why a stream has failed.
    private(set) var failure: OperationError?

    /// What one call reads, and so what a stream holds in memory.
    private static let pieceSize: Int64 = 4 << 20
    private static let chunkSize = 256 << 10

    init(
        _ base: ForeignBase, _ layout: ForeignLayout, extent: Range<Int64>, cipher: BodyCipher?, expectedMD5: [UInt8]?
    ) {
        self.base = base
        key = layout.key
        version = layout.version
        self.extent = extent
        self.cipher = cipher
        self.expectedMD5 = expectedMD5
    }

    private var size: Int64 { Int64(extent.count) }

    /// For a small body.
    func readAll() async throws(OperationError) -> ByteBuffer {
        encrypted(try await read(0..<size, hash: Hash()), at: 0)
    }

    private func encrypted(_ bytes: ByteBuffer, at offset: Int64) -> ByteBuffer {
        cipher?.applied(to: bytes, at: offset) ?? bytes
    }

    func pull(_ range: Range<Int64>, onChunk: @escaping (ByteBuffer) -> Void, onEnd: @escaping (Bool) -> Void)
        -> any BodyStream
    {
        Stream(self, range, onChunk: onChunk, onEnd: onEnd)
    }

    /// One thread at a time updates it.
    private final class Hash: @unchecked Sendable {
        let digest = BodyDigest()
    }

    /// The last piece of a body is withheld if the whole does not match its ETag.
    private func read(_ range: Range<Int64>, hash: Hash?) async throws(OperationError) -> ByteBuffer {
        let wanted = extent.lowerBound + range.lowerBound..<extent.lowerBound + range.upperBound
        let piece = try await base.call(about: key) { [version] source in
            let bytes = ByteBuffer(bytes: try wanted.isEmpty ? [] : source.read(wanted, of: version))
            guard bytes.readableBytes == wanted.count else { throw ForeignProblem("it has another size than listed") }
            hash?.digest.update(bytes)
            return bytes
        }
        guard let hash, range.upperBound == size else { return piece }
        md5 = hash.digest.finish()
        guard md5 == expectedMD5 ?? md5 else { throw ForeignBase.error(about: key, ForeignProblem.mismatch) }
        return piece
    }

    private final class Stream: BodyStream {
        private let body: ForeignBody
        private var rest: Range<Int64>
        private let hash: Hash?
        private var piece = ByteBuffer()
        private var onChunk: ((ByteBuffer) -> Void)?
        private var onEnd: ((Bool) -> Void)?
        private var onOpen: ((Bool) -> Void)?
        private var isFlowing = false
        private var isReading = false
        private var isDelivering = false

        init(
            _ body: ForeignBody, _ range: Range<Int64>, onChunk: @escaping (ByteBuffer) -> Void,
            onEnd: @escaping (Bool) -> Void
        ) {
            self.body = body
            rest = range
            hash = range == 0..<body.size ? Hash() : nil
            self.onChunk = onChunk
            self.onEnd = onEnd
        }

        func open(then ready: @escaping (Bool) -> Void) {
            guard !rest.isEmpty, piece.readableBytes == 0 else { return ready(true) }
            onOpen = ready
            readPiece()
        }

        func resume() {
            isFlowing = true
            deliver()
        }

        func pause() { isFlowing = false }

        func cancel() { (onChunk, onEnd, onOpen, piece) = (nil, nil, nil, ByteBuffer()) }

        private func deliver() {
            guard !isDelivering else { return }
            isDelivering = true
            while isFlowing, piece.readableBytes > 0,
                let chunk = piece.readSlice(length: min(piece.readableBytes, ForeignBody.chunkSize))
            {
                onChunk?(body.encrypted(chunk, at: rest.lowerBound - Int64(piece.readableBytes + chunk.readableBytes)))
            }
            isDelivering = false
            guard piece.readableBytes == 0, !isReading, onEnd != nil else { return }
            if rest.isEmpty { end(isWhole: true) } else if isFlowing { readPiece() }
        }

        private func readPiece() {
            guard !isReading else { return }
            isReading = true
            let range = rest.prefix(Int(ForeignBody.pieceSize))
            rest = range.upperBound..<rest.upperBound
            body.base.loop.spawn { [self] in
                do throws(OperationError) {
                    let bytes = try await body.read(range, hash: hash)
                    isReading = false
                    guard onEnd != nil else { return }
                    piece = bytes
                    onOpen.take()?(true)
                    if isFlowing { deliver() }
                } catch {
                    body.failure = error
                    guard let onOpen else { return end(isWhole: false) }
                    cancel()
                    onOpen(false)
                }
            }
        }

        private func end(isWhole: Bool) {
            let onEnd = onEnd
            cancel()
            onEnd?(isWhole)
        }
    }
}
