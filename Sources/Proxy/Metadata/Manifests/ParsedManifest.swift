import Ring
import StorageWire

/// A stored manifest, and the segments that its readers have parsed so far. Bound to one event loop.
final class ParsedManifest {
    let text: [UInt8]
    private let parser: StaticSegments
    private var segments: [Segment] = []
    /// Where each segment ends in the object.
    private var ends: [Int64] = []
    /// What the parser said after the last segment.
    private var last: SegmentStep?

    init(_ text: [UInt8]) {
        self.text = text
        parser = StaticSegments(text)
    }

    /// Its segments, from the first on.
    var source: any SegmentSource { Cursor(self) }

    private func step(_ index: Int) -> SegmentStep {
        if index < segments.count { return .segment(segments[index]) }
        if let last { return last }
        let step = parser.next()
        guard case .segment(let segment) = step else {
            last = step
            return step
        }
        let (end, isTooFar) = (ends.last ?? 0).addingReportingOverflow(segment.length)
        segments.append(segment)
        ends.append(isTooFar ? .max : end)
        return step
    }

    private final class Cursor: SegmentSource {
        private let manifest: ParsedManifest
        private var index = 0

        init(_ manifest: ParsedManifest) { self.manifest = manifest }

        func next() -> SegmentStep {
            let step = manifest.step(index)
            if case .segment = step { index += 1 }
            return step
        }

        func skip(to offset: Int64) -> Int64 {
            var high = manifest.ends.count
            while index < high {
                let middle = (index + high) / 2
                if manifest.ends[middle] < offset { index = middle + 1 } else { high = middle }
            }
            return index > 0 ? manifest.ends[index - 1] : 0
        }
    }
}

/// The manifests that an event loop has read lately.
struct ManifestCache {
    private struct Entry {
        var etag: [UInt8]
        var written: Timestamp
        var manifest: ParsedManifest
    }

    private var entries: [PathHash: Entry] = [:]
    private var bytes = 0

    /// Of their texts. Parsed, they take about three times as much.
    private static let maxBytes = 2 << 20
    private static let bytesPerEntry = 512

    func manifest(of hash: PathHash, etag: [UInt8], written: Timestamp) -> ParsedManifest? {
        entries[hash].flatMap { $0.written == written && $0.etag == etag ? $0.manifest : nil }
    }

    mutating func add(_ manifest: ParsedManifest, of hash: PathHash, etag: [UInt8], written: Timestamp) {
        let size = manifest.text.count + Self.bytesPerEntry
        guard size <= Self.maxBytes else { return }
        if bytes + size > Self.maxBytes { (entries, bytes) = ([:], 0) }
        entries[hash] = Entry(etag: etag, written: written, manifest: manifest)
        bytes += size
    }
}
