/// Decides how far compaction goes between two commits on a nearly full device: until it has passed more garbage than
/// clients have written meanwhile. A value without I/O.
struct CompactionDebt {
    /// Bounds the time that a commit waits for compaction.
    private static let maximumScannedBytes = 16 << 20

    private var owedBytes = 0
    private var scannedBytes = 0
    private var copies: [RecordHeader] = []

    var isPaid: Bool { owedBytes <= 0 || scannedBytes >= Self.maximumScannedBytes }

    /// The margin is for the headers of the clients' records, and lets the device regain room.
    mutating func owe(_ writtenBytes: Int) { owedBytes = writtenBytes + writtenBytes / 4 }

    mutating func note(scanned bytes: Int, copying headers: [RecordHeader]) {
        scannedBytes += bytes
        owedBytes -= bytes - headers.reduce(0) { $0 + Int($1.length) }
        copies += headers
    }

    mutating func takeCopies() -> [RecordHeader] {
        defer { self = CompactionDebt() }
        return copies
    }
}
