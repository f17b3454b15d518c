import Access
import Daemon
import HTTPServer
import NIOCore
import StorageWire
import Tar

/// PUT with `extract-archive`: each file in a tar archive becomes an object below the path.
///
/// The archive is read while it comes. Small files are stored many at a time, larger ones while they stream in.
final class ArchivePut: GatewayRequest {
    private enum File {
        /// None, or one that does not become an object.
        case none
        case small(ObjectName, [MetadataItem])
        /// Takes nothing when it can't be stored.
        case large(ObjectName, ObjectUpload?)
    }

    /// Files that begin before others have their turn on the event loop.
    private static let filesPerTurn = 32
    /// Bytes behind the end of the tar data that are unpacked to reach the checksum; tar pads to its record size.
    private static let maximumPadding = 64 << 20

    private var reader = TarReader(naming: ArchiveMetadata.headerName)
    private var decompressor: Decompressor?
    /// Has come, and is to be decompressed.
    private var packed: [ByteBuffer] = []
    /// There is nothing left to decompress.
    private var isDry = true
    private var isDecompressing = false
    /// Bytes that were unpacked behind the end of the tar data; nil before that end.
    private var padding: Int?

    private var uploads: BulkUpload?
    private var answer: SlowAnswer?
    /// Headers of the request that all objects get.
    private var common: [MetadataItem] = []
    /// A file that may not be able to begin yet.
    private var next: TarReader.File?
    private var file = File.none
    /// What has come of a small file.
    private var content = ByteBuffer()
    /// A large file takes no more for now.
    private var isHeldBack = false
    /// Other connections have their turn.
    private var isResting = false
    private var isReading = false
    private var hasEnded = false
    /// No more files come of it.
    private var isOver = false
    private var failure: OperationError?

    override func run() {
        // Nobody may write anything without a token, and many files are much work.
        guard let account, identity != nil else { return fail(OperationError(.unauthenticated)) }
        let parameter = (try? parameters())?.value(of: "extract-archive") ?? []
        guard let format = ArchiveFormat(parameter) else {
            return fail(OperationError(.invalid, "Unsupported archive format"))
        }
        let uploads = BulkUpload(self, account: account) { [self] in read() }
        let answer = SlowAnswer(self, (try? AcceptHeader.bestFormat(head.value(of: "accept") ?? [])) ?? .text)
        guard head.isChunked || head.contentLength != nil else {
            return answer.end(uploads.finish(OperationError(.lengthRequired)))
        }
        head.forEachField { name, value in
            let isWanted =
                name.hasPrefixIgnoringCase(MetadataTarget.object.prefix) || name.equalsIgnoringCase("X-Delete-At")
                || name.equalsIgnoringCase("X-Delete-After")
            if isWanted { common.append(MetadataItem(name: MetadataName.canonical(name), value: Array(value))) }
        }
        decompressor = Decompressor(format)
        self.uploads = uploads
        self.answer = answer
        read()
    }

    override func body(_ chunk: ByteBuffer) {
        guard !isOver else { return }
        if decompressor == nil {
            reader.feed(chunk)
        } else {
            packed.append(chunk)
            isDry = false
        }
        read()
    }

    override func bodyEnded() {
        hasEnded = true
        read()
    }

    override func disconnected(_ reason: DisconnectReason) {
        super.disconnected(reason)
        uploads?.cancel()
        uploads = nil
        answer = nil
        file = .none
    }

    /// Takes what has come, as far as the store follows.
    private func read() {
        // What a file brings about may lead here again.
        guard !isReading, let uploads else { return }
        isReading = true
        var begun = 0
        while !isOver, !isHeldBack, !isDecompressing, !isResting {
            if uploads.isOver {
                stop(uploads)
            } else if let file = next {
                guard begin(file, uploads) else { break }
                next = nil
                begun += 1
                if begun == Self.filesPerTurn { rest() }
            } else if padding != nil, decompressor?.isVerified ?? true {
                stop(uploads)
            } else if let event = reader.next() {
                take(event, uploads)
            } else if !readMore(uploads) {
                break
            }
        }
        isReading = false
        // What is behind the archive is read too: some clients look for an answer only when they have sent all.
        if isOver, uploads.isIdle, hasEnded || failure != nil || uploads.isOver { return end(uploads) }
        let isWaiting = isHeldBack || isDecompressing || isResting || next != nil
        RequestThrottle.setUploadPaused(isWaiting && !isOver, of: self)
    }

    private func rest() {
        isResting = true
        loop.afterOthers { [self] in
            isResting = false
            read()
        }
    }

    private func end(_ uploads: BulkUpload) {
        self.uploads = nil
        answer?.end(uploads.finish(failure))
        answer = nil
    }

    private func stop(_ uploads: BulkUpload, _ problem: TarProblem? = nil) {
        isOver = true
        failure = problem.map { OperationError(.invalid, "Invalid Tar File: \($0.rawValue)") }
        if case .large(let name, _) = file { uploads.cancel(name) }
        file = .none
        next = nil
        packed = []
    }
}

// MARK: - The archive

extension ArchivePut {
    /// Has the reader go on with more of the archive, or with its end; `false` when neither has come yet.
    private func readMore(_ uploads: BulkUpload) -> Bool {
        guard let decompressor, !isDry else {
            guard hasEnded else { return false }
            if decompressor?.isComplete ?? true { reader.finish() } else { stop(uploads, .truncated) }
            return true
        }
        isDecompressing = true
        let bound = NIOLoopBound(self, eventLoop: loop.eventLoop)
        loop.workers.submit { [packed, eventLoop = loop.eventLoop] _ in
            for bytes in packed { decompressor.feed(bytes) }
            let result = Result { () throws(TarProblem) in try decompressor.next() }
            eventLoop.execute { bound.value.decompressed(result) }
        }
        packed = []
        return true
    }

    private func decompressed(_ result: Result<ByteBuffer?, TarProblem>) {
        isDecompressing = false
        guard let uploads else { return }
        switch result {
        case .success(let bytes?):
            reader.feed(bytes)
            padding? += bytes.readableBytes
            if padding ?? 0 > Self.maximumPadding { stop(uploads, .trailingData) }
        case .success(nil): isDry = packed.isEmpty
        case .failure(let problem): stop(uploads, problem)
        }
        read()
    }

    private func take(_ event: TarReader.Event, _ uploads: BulkUpload) {
        switch (event, file) {
        case (.file(let file), _): next = file
        // A copy does not keep what else has come with it.
        case (.bytes(let bytes), .small): content.writeImmutableBuffer(bytes)
        case (.bytes(let bytes), .large(_, let upload)): upload?.write(bytes)
        case (.fileEnd, .small(let name, let headers)):
            file = .none
            uploads.store(name, headers, content)
            content = ByteBuffer()
        case (.fileEnd, .large(_, let upload)):
            file = .none
            isHeldBack = false
            upload?.finish()
        case (.bytes, .none), (.fileEnd, .none): break
        // The checksum of a compressed archive is still to come.
        case (.end, _): padding = 0
        case (.failure(let problem), _): stop(uploads, problem)
        }
    }

    /// Begins a file; `false` when that has to wait.
    private func begin(_ file: TarReader.File, _ uploads: BulkUpload) -> Bool {
        self.file = .none
        guard let name = name(of: file.name) else { return true }
        do throws(OperationError) {
            try name.check(gateway.constraints)
            try file.headers.checkFields()
            guard file.size <= Int64(clamping: gateway.constraints.maxFileSize) else { throw OperationError(.tooLarge) }
            guard !file.isSparse else { throw OperationError(.checksumMismatch) }
        } catch {
            uploads.fail(name, error)
            return true
        }
        if let target = file.linkTarget { return link(name, to: target, headers(of: file), uploads) }
        guard uploads.isReady(for: name, length: file.size) else { return false }
        let headers = headers(of: file)
        if file.size <= Int64(loop.limits.inlineBody) {
            self.file = .small(name, headers)
            content.reserveCapacity(Int(file.size))
        } else {
            stream(name, headers, file.size, uploads)
        }
        return true
    }

    private func headers(of file: TarReader.File) -> [MetadataItem] {
        common.filter { item in !file.headers.contains { $0.name == item.name } } + file.headers
    }

    /// Begins a hard link; `false` when that has to wait.
    private func link(_ name: ObjectName, to path: [UInt8], _ headers: [MetadataItem], _ uploads: BulkUpload) -> Bool {
        guard let source = self.name(of: path), (try? source.check(gateway.constraints)) != nil else {
            uploads.fail(name, OperationError(.notFound))
            return true
        }
        // tar writes a file that is named twice as a link to itself.
        guard source != name else { return true }
        guard uploads.isReady(for: name, copyOf: source) else { return false }
        uploads.copy(source, to: name, headers)
        return true
    }

    private func stream(_ name: ObjectName, _ headers: [MetadataItem], _ length: Int64, _ uploads: BulkUpload) {
        file = .large(name, nil)
        isHeldBack = true
        func hold(_ isHeldBack: Bool) {
            // The one before it may still be on its way.
            guard case .large(name, _) = file else { return }
            self.isHeldBack = isHeldBack
            read()
        }
        uploads.begin(name, headers, length: length) { [self] upload in
            file = .large(name, upload)
            upload?.onPause = hold
            hold(false)
        }
    }

    /// Where a file belongs: below the path of the request. `nil` for one that is in no folder, where those are the containers.
    private func name(of member: [UInt8]) -> ObjectName? {
        let slash = UInt8(ascii: "/")
        var path = (member.starts(with: Array("./".utf8)) ? member.dropFirst(2) : member[...])
            .drop { $0 == slash }
        if let container {
            var base = container
            if case .object(_, _, let prefix) = endpoint { base += [slash] + prefix }
            path = base[...(base.lastIndex { $0 != slash } ?? 0)] + [slash] + path
        }
        let parts = path.split(separator: slash, maxSplits: 1, omittingEmptySubsequences: false)
        guard let account, parts.count == 2, !parts[1].isEmpty else { return nil }
        return ObjectName(account: account, container: Array(parts[0]), object: Array(parts[1]))
    }
}
