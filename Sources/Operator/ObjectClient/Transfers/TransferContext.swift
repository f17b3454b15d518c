import CKernel

/// The user's choices for transfers.
package struct TransferSettings: Sendable {
    /// The maximum number of requests at a time.
    package var parallelism = 32
    package var partSize: Int64?
    package var contentType: String?
    package var verifiesDownloads = true

    package static let parallelisms = 1...128
    /// S3's limits.
    package static let partSizes: ClosedRange<Int64> = (5 << 20)...(5 << 30)
    static let maxParts = 10_000
    /// More streams than this only compete for one file.
    static let maxParallelParts = 8
    private static let defaultPartSize: Int64 = 16 << 20

    package init() {}

    /// Grows for objects that would have too many parts.
    func partSize(for size: Int64, default usual: Int64 = defaultPartSize) -> Int64 {
        max(partSize ?? usual, size / Int64(Self.maxParts) + 1)
    }
}

/// What the transfers of one command share.
package struct TransferContext: Sendable {
    let client: S3Client
    let settings: TransferSettings
    let threads: ThreadBudget
    let progress: TransferProgress

    package init(_ client: S3Client, settings: TransferSettings, progress: TransferProgress) {
        self.client = client
        self.settings = settings
        self.progress = progress
        threads = ThreadBudget(settings.parallelism)
        // Otherwise malloc maps and unmaps the buffers of every request.
        kernel_keep_memory(4 << 20, 16 << 20, 8)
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
