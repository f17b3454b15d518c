import NIOCore

/// Detects sequential readers, and keeps the bytes that they will ask for next. A value without I/O.
///
/// Writes need not invalidate anything. A window remembers where its bytes came from, batches never change, and a read
/// uses the window only if the map still points to the same places.
struct ReadAhead: Sendable {
    struct Window: Sendable {
        var pieces: [Piece]
        /// The bytes of the pieces, in order.
        var parts: [ByteBuffer]
    }

    enum Lookup: Sendable {
        case miss
        /// The retry is called when the window has arrived or failed.
        case waiting
        /// Consecutive windows that cover the range.
        case found([Window])
    }

    private struct Entry {
        var number: Int64
        /// `nil` while it is being read.
        var window: Window?
        var retries: [@Sendable () -> Void] = []
    }

    private struct Stream {
        var end: Int64
        var length: Int64
        /// The first window that has not been requested for it.
        var nextWindow: Int64 = 0
    }

    private static let maximumStreams = 4
    private static let maximumWindows = 12
    private static let maximumWindowsAhead: Int64 = 4

    private let windowBytes: Int64
    /// The most recent last.
    private var streams: [Stream] = []
    /// The oldest first.
    private var entries: [Entry] = []
    private var wasUsed = false

    init(windowBytes: Int) { self.windowBytes = Int64(windowBytes) }

    /// Notes a client's read, and returns the ranges to fetch. Each must be reported to `finish`.
    mutating func note(_ range: Range<Int64>, diskSize: Int64) -> [Range<Int64>] {
        // A larger read keeps the store busy by itself.
        guard !range.isEmpty, range.count <= windowBytes else { return [] }
        var stream = Stream(end: range.upperBound, length: Int64(range.count))
        if let index = streams.lastIndex(where: { $0.end == range.lowerBound }) {
            let earlier = streams.remove(at: index)
            stream.length += earlier.length
            stream.nextWindow = earlier.nextWindow
        } else if streams.count == Self.maximumStreams {
            streams.removeFirst()
        }
        defer { streams.append(stream) }
        guard stream.length > range.count, 2 * stream.length >= windowBytes else { return [] }
        // A short run reads little ahead, since it may end soon.
        let current = stream.end / windowBytes
        let last = min(
            current + min(stream.length / windowBytes, Self.maximumWindowsAhead), (diskSize - 1) / windowBytes)
        var wanted: [Range<Int64>] = []
        stream.nextWindow = max(stream.nextWindow, current)
        while stream.nextWindow <= last {
            let number = stream.nextWindow
            if !entries.contains(where: { $0.number == number }) {
                guard makeRoom() else { break }
                entries.append(Entry(number: number))
                wanted.append(number * windowBytes..<min(diskSize, (number + 1) * windowBytes))
            }
            stream.nextWindow += 1
        }
        return wanted
    }

    /// A window whose last byte is read is given up.
    mutating func lookUp(_ range: Range<Int64>, retry: @autoclosure () -> @Sendable () -> Void) -> Lookup {
        guard !entries.isEmpty, !range.isEmpty, range.count <= windowBytes else { return .miss }
        let numbers = range.lowerBound / windowBytes...(range.upperBound - 1) / windowBytes
        var windows: [Window] = []
        for number in numbers {
            guard let index = entries.firstIndex(where: { $0.number == number }) else { return .miss }
            guard let window = entries[index].window else {
                entries[index].retries.append(retry())
                return .waiting
            }
            windows.append(window)
        }
        wasUsed = true
        entries.removeAll { numbers.contains($0.number) && ($0.number + 1) * windowBytes <= range.upperBound }
        return .found(windows)
    }

    /// Takes a window that was fetched, or `nil` if that failed. Returns the reads that have waited for it.
    mutating func finish(_ range: Range<Int64>, with window: Window?) -> [@Sendable () -> Void] {
        guard let index = entries.firstIndex(where: { $0.number == range.lowerBound / windowBytes }) else { return [] }
        let retries = entries[index].retries
        if window == nil {
            entries.remove(at: index)
        } else {
            entries[index] = Entry(number: entries[index].number, window: window)
        }
        return retries
    }

    /// Frees the windows if none has been read since the last call.
    mutating func dropUnused() {
        if !wasUsed { entries.removeAll { $0.window != nil } }
        wasUsed = false
    }

    private mutating func makeRoom() -> Bool {
        guard entries.count == Self.maximumWindows else { return true }
        guard let oldest = entries.firstIndex(where: { $0.window != nil }) else { return false }
        entries.remove(at: oldest)
        return true
    }
}

extension ReadAhead.Window {
    /// The bytes of consecutive pieces, or `nil` if the windows lack some or took them from other places.
    static func bytes(of wanted: [Piece], in windows: [Self]) -> [ByteBuffer]? {
        guard let start = wanted.first?.range.lowerBound, let end = wanted.last?.range.upperBound,
            var offset = windows.first?.pieces.first?.range.lowerBound
        else { return nil }
        var (index, checked) = (0, start)
        for window in windows {
            for piece in window.pieces where piece.range.contains(checked) {
                while index < wanted.count, checked < piece.range.upperBound {
                    guard piece.agrees(with: wanted[index]) else { return nil }
                    checked = min(piece.range.upperBound, wanted[index].range.upperBound)
                    if checked == wanted[index].range.upperBound { index += 1 }
                }
            }
        }
        guard checked == end else { return nil }
        var found: [ByteBuffer] = []
        for window in windows {
            for part in window.parts where offset < end {
                let range = (offset..<offset + Int64(part.readableBytes)).clamped(to: start..<end)
                if !range.isEmpty {
                    let index = part.readerIndex + Int(range.lowerBound - offset)
                    guard let slice = part.getSlice(at: index, length: range.count) else { return nil }
                    found.append(slice)
                }
                offset += Int64(part.readableBytes)
            }
        }
        return found
    }
}
