import CBzip2
import NIOCore
import Proxy
import Tar
import Zlib

/// How an archive is packed, besides being one.
enum ArchiveFormat: String {
    case tar
    case gzip = "tar.gz"
    case bzip2 = "tar.bz2"

    /// - Parameter parameter: of `extract-archive`: in any case, and perhaps with periods around it.
    init?(_ parameter: some BidirectionalCollection<UInt8>) {
        let period = UInt8(ascii: ".")
        guard let first = parameter.firstIndex(where: { $0 != period }),
            let last = parameter.lastIndex(where: { $0 != period })
        else { return nil }
        self.init(rawValue: String(decoding: parameter[first...last].map(ASCII.lower), as: UTF8.self))
    }
}

/// Unpacks what comes in pieces, into pieces of a limited size, however little they were packed into.
///
/// Takes the processor long: not for event loops.
final class Decompressor: @unchecked Sendable {
    // Unchecked: one user at a time. A request hands it to one worker after another, never to two at once.

    /// Bytes that are unpacked at once.
    static let piece = 256 << 10

    private let stream: any CompressedStream
    private var input = ByteBuffer()
    /// Several streams may follow each other, as parallel packers write them.
    private var isBetweenStreams = false
    /// There was no room for all that could be unpacked.
    private var isFull = false
    /// What comes next can't be unpacked.
    private var isDamaged = false
    /// Whether the checksums at the end of a stream have confirmed every byte given so far.
    private(set) var isVerified = true

    /// - Returns: `nil` for an archive that is not compressed.
    init?(_ format: ArchiveFormat) {
        switch format {
        case .tar: return nil
        case .gzip: stream = Inflater(.gzip)
        case .bzip2: stream = Bzip2Stream()
        }
    }

    /// Whether what has come so far may be all.
    var isComplete: Bool { isBetweenStreams && input.readableBytes == 0 }

    func feed(_ bytes: ByteBuffer) {
        if input.readableBytes == 0 { input = bytes } else { input.writeImmutableBuffer(bytes) }
    }

    /// Some more bytes, or `nil` when more has to be fed. Stops at the end of a stream, even with no bytes to give:
    /// archives may have anything behind their end. Bytes that are unpacked together with damage are withheld.
    func next() throws(TarProblem) -> ByteBuffer? {
        var output = ByteBuffer()
        var hasEndedStream = false
        output.writeWithUnsafeMutableBytes(minimumWritableBytes: Self.piece) { target in
            var written = 0
            input.readWithUnsafeReadableBytes { source in
                var taken = 0
                while !isDamaged, written < Self.piece, taken < source.count || isFull {
                    if isBetweenStreams { stream.restart() }
                    let step = stream.decompress(
                        UnsafeRawBufferPointer(rebasing: source[taken...]),
                        into: UnsafeMutableRawBufferPointer(rebasing: target[written..<Self.piece]))
                    taken += step.taken
                    written += step.written
                    isDamaged = step.state == .failed
                    isBetweenStreams = step.state == .ended
                    isFull = step.state == .unfinished && written == Self.piece
                    if step.written > 0 { isVerified = false }
                    if isBetweenStreams, !isVerified {
                        (isVerified, hasEndedStream) = (true, true)
                        break
                    }
                    if step.state == .unfinished, step.taken == 0, step.written == 0 { break }
                }
                return taken
            }
            return written
        }
        if isDamaged { throw isVerified ? .compression : .damaged }
        return output.readableBytes > 0 || hasEndedStream ? output : nil
    }
}

/// One of the libraries that unpack.
private protocol CompressedStream: AnyObject {
    /// Begins with another stream.
    func restart()
    /// Goes on until there is nothing more to read, or no more room.
    func decompress(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> DecompressionStep
}

extension Inflater: CompressedStream {}

private final class Bzip2Stream: CompressedStream {
    /// On the heap: the library keeps its address.
    private let stream = UnsafeMutablePointer<bz_stream>.allocate(capacity: 1)

    init() {
        stream.initialize(to: bz_stream())
        open()
    }

    deinit {
        BZ2_bzDecompressEnd(stream)
        stream.deallocate()
    }

    private func open() {
        let opened = BZ2_bzDecompressInit(stream, 0, 0)
        precondition(opened == BZ_OK, "libbz2 has no memory for a decompressor")
    }

    func restart() {
        BZ2_bzDecompressEnd(stream)
        open()
    }

    func decompress(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) -> DecompressionStep {
        let length = UInt32(clamping: source.count)
        stream.pointee.next_in = UnsafeMutablePointer(mutating: source.baseAddress?.assumingMemoryBound(to: CChar.self))
        stream.pointee.avail_in = length
        stream.pointee.next_out = target.baseAddress?.assumingMemoryBound(to: CChar.self)
        stream.pointee.avail_out = UInt32(target.count)
        let result = BZ2_bzDecompress(stream)
        return DecompressionStep(
            state: result == BZ_STREAM_END ? .ended : result == BZ_OK ? .unfinished : .failed,
            taken: Int(length - stream.pointee.avail_in), written: target.count - Int(stream.pointee.avail_out))
    }
}
