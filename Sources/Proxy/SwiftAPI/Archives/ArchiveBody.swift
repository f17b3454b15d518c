import NIOCore
import Proxy
import Tar

/// Reads the files of the archive in a request's body. Throws `TarProblem` for a damaged one.
final class ArchiveBody {
    /// How much is decompressed after the end of the tar data to reach the checksum. Tar pads to its record size.
    private static let maxPadding = 64 << 20

    private let request: ProxyRequest
    private let nextChunk: () async throws -> ByteBuffer?
    private let decompressor: Decompressor?
    private var reader = TarReader(naming: ArchiveMetadata.headerName)
    private var decompressorNeedsInput = true

    /// - Parameter nextChunk: yields the body, and `nil` at its end.
    init(_ request: ProxyRequest, _ format: ArchiveFormat, nextChunk: @escaping () async throws -> ByteBuffer?) {
        self.request = request
        self.nextChunk = nextChunk
        decompressor = Decompressor(format)
    }

    /// Skips what is left of the current file. Returns `nil` at the end, and must not be called after that.
    func nextFile() async throws -> TarReader.File? {
        while true {
            switch try await nextEvent() {
            case .file(let file): return file
            case .end:
                try await verifyChecksum()
                return nil
            case .bytes, .fileEnd, .failure: continue
            }
        }
    }

    /// The next bytes of the current file; `nil` at its end.
    func nextBytes() async throws -> ByteBuffer? {
        if case .bytes(let bytes) = try await nextEvent() { bytes } else { nil }
    }

    /// The whole current file, as a copy that does not keep the rest of a chunk in memory.
    func readContent(length: Int) async throws -> ByteBuffer {
        var content = ByteBuffer()
        content.reserveCapacity(length)
        while let bytes = try await nextBytes() { content.writeImmutableBuffer(bytes) }
        return content
    }

    private func nextEvent() async throws -> TarReader.Event {
        while true {
            switch reader.next() {
            case .failure(let problem)?: throw problem
            case let event?: return event
            case nil: if let bytes = try await nextTarData() { reader.feed(bytes) } else { reader.finish() }
            }
        }
    }

    private func nextTarData() async throws -> ByteBuffer? {
        guard let decompressor else { return try await nextChunk() }
        while true {
            let chunk = decompressorNeedsInput ? try await nextChunk() : nil
            if decompressorNeedsInput, chunk == nil {
                guard decompressor.isComplete else { throw TarProblem.truncated }
                return nil
            }
            let bytes = try await request.onWorker {
                if let chunk { decompressor.feed(chunk) }
                return try decompressor.next()
            }
            try request.checkConnected()
            decompressorNeedsInput = bytes == nil
            if let bytes { return bytes }
        }
    }

    /// The checksum of a compressed archive comes after the end of its tar data.
    private func verifyChecksum() async throws {
        var padding = 0
        while decompressor?.isVerified == false, let bytes = try await nextTarData() {
            padding += bytes.readableBytes
            guard padding <= Self.maxPadding else { throw TarProblem.trailingData }
        }
    }
}
