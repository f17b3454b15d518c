import CKernel
import HTTPClient

/// The user's choices for transfers.
package struct TransferSettings: Sendable {
    /// The maximum number of requests at a time.
    package var parallelism = 32
    package var partSize: Int64?
    package var contentType: String?
    /// Further headers for uploaded files, such as metadata and tags.
    var uploadHeaders: [HTTPField] = []
    package var verifiesDownloads = true
    /// Whether uploads store the times and modes of files, and downloads restore them.
    package var preservesAttributes = false
    /// Whether the copy of an encrypted object is encrypted, whatever the target bucket's default.
    package var keepsEncryption = true
    /// For all uploads together, and for all downloads together.
    package var bytesPerSecond: Int64?

    package static let parallelisms = 1...128
    /// S3's limits.
    package static let partSizes: ClosedRange<Int64> = (5 << 20)...(5 << 30)
    static let maxParts = 10_000
    /// More streams than this only compete for one file.
    static let maxParallelParts = 8
    private static let defaultPartSize: Int64 = 16 << 20
    /// An endpoint closes a connection that is much slower than this, in bytes a second.
    private static let minStreamRate: Int64 = 128 << 10

    package init() {}

    var threadCount: Int { min(parallelism, bytesPerSecond.map { max(Int($0 / Self.minStreamRate), 1) } ?? .max) }

    /// Grows for objects that would have too many parts.
    func partSize(for size: Int64, default usual: Int64 = defaultPartSize) -> Int64 {
        max(partSize ?? usual, size / Int64(Self.maxParts) + 1)
    }
}

/// What the transfers of one command share.
package struct TransferContext: Sendable {
    /// The endpoint of the target, or the only one.
    private(set) var client: S3Client
    /// The endpoint of the sources.
    let source: S3Client
    let settings: TransferSettings
    let threads: ThreadBudget
    let progress: TransferProgress
    let uploadLimit: BandwidthLimit?
    let downloadLimit: BandwidthLimit?
    /// Only `sync` keeps them.
    var receipts: SyncReceipts?
    /// For a copy of an object. Without them, the target bucket's default applies.
    var encryptionHeaders: [HTTPField] = []

    package init(_ client: S3Client, source: S3Client? = nil, settings: TransferSettings, progress: TransferProgress) {
        self.client = client
        self.source = source ?? client
        self.settings = settings
        self.progress = progress
        threads = ThreadBudget(settings.threadCount)
        uploadLimit = settings.bytesPerSecond.map(BandwidthLimit.init(bytesPerSecond:))
        downloadLimit = settings.bytesPerSecond.map(BandwidthLimit.init(bytesPerSecond:))
        // Otherwise malloc maps and unmaps the buffers of every request.
        kernel_keep_memory(4 << 20, 16 << 20, 8)
    }

    var hasTwoEndpoints: Bool { source !== client }

    /// The same for requests to the endpoint of the sources.
    var atSource: TransferContext {
        var context = self
        context.client = source
        return context
    }

    /// Runs `body` on the parts of `size` bytes, several at a time.
    func mapParts<Value: Sendable>(
        of size: Int64, partSize: Int64, _ body: @escaping @Sendable (_ index: Int, Range<Int64>) throws -> Value
    ) throws -> [Value] {
        try threads.map(count: (0..<size).pieceCount(of: partSize), width: TransferSettings.maxParallelParts) { index in
            try body(index, (0..<size).piece(index, of: partSize))
        }
    }
}
