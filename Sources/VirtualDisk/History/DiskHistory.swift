import NIOCore

/// The past of a disk that is kept for rewinding. Times are microseconds since 1970.
struct DiskHistory: Equatable, Sendable {
    /// From `time` until the next mark, the disk was this head with a part of its log.
    struct Mark: Equatable, Sendable {
        var time: Int64
        var head: DiskRecord.Head
    }

    /// The history exists for as long as a pointer names this key, so that it can be dropped on a full store.
    let key: Key
    var window: Int64
    /// Oldest first, and never empty.
    private(set) var marks: [Mark]

    /// Checkpoints get a mark this many times in a window. History expires mark by mark.
    private static let marksPerWindow: Int64 = 64
    /// Every change of owner needs a mark, so very frequent ones shorten the history.
    private static let maximumMarks = 512

    /// A time that is further ahead than this comes from a wrong clock.
    static let maxLead: Int64 = 3600 * 1_000_000

    /// The heads whose maps must stay. Every other state in the history derives from one of them.
    var roots: [DiskRecord.Head] {
        marks.enumerated().filter { $0.offset == 0 || $0.element.head.position.sequence == 0 }.map(\.element.head)
    }

    func earliest(at now: Int64) -> Int64 { max(marks[0].time, now - window) }

    /// Follows the disk's head, and drops what has left the window by the trusted time.
    mutating func advance(to head: DiskRecord.Head, at now: Int64, trusted: Int64) {
        correctFutureMarks(now: now, trusted: trusted)
        let last = marks[marks.count - 1]
        let isDue = head.position.epoch != last.head.position.epoch || now - last.time >= window / Self.marksPerWindow
        if isDue { mark(head, at: now) }
        forget(before: trusted - window)
    }

    /// Marks from a clock that was ahead would hide all later ones. They were made before now, so they get that time.
    private mutating func correctFutureMarks(now: Int64, trusted: Int64) {
        // If it is this clock that has jumped, the marks are right.
        guard now - trusted < Self.maxLead else { return }
        for index in marks.indices where marks[index].time > now + Self.maxLead { marks[index].time = now }
    }

    mutating func mark(_ head: DiskRecord.Head, at now: Int64) {
        let last = marks[marks.count - 1]
        if head != last.head { marks.append(Mark(time: max(now, last.time), head: head)) }
    }

    mutating func forget(before time: Int64) {
        while marks.count > 1, marks[1].time <= time || marks.count > Self.maximumMarks { marks.removeFirst() }
    }
}

extension DiskHistory {
    func encode(into bytes: inout ByteBuffer) {
        bytes.write(key: key)
        bytes.writeInteger(window)
        bytes.write(count: marks.count)
        for mark in marks {
            bytes.writeInteger(mark.time)
            mark.head.encode(into: &bytes)
        }
    }

    init(_ reader: inout FieldReader) throws {
        self.init(key: try reader.key(), window: try reader.integer(Int64.self), marks: [])
        for _ in 0..<(try reader.count()) {
            marks.append(Mark(time: try reader.integer(Int64.self), head: try DiskRecord.Head(&reader)))
        }
        try reader.require(window > 0 && !marks.isEmpty && marks.allSatisfy { $0.time >= 0 })
    }
}
