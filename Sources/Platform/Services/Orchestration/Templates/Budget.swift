import JSON
import PlatformKit

/// What things count against `Limits.totalValueSize`. The unit is a byte of memory, or about 10 ns of work.
enum Cost {
    static let value = MemoryLayout<JSONValue>.stride
    static let key = MemoryLayout<String>.stride
    /// The header of a list, a map or a long string on the heap, with the allocator's own bytes.
    static let allocation = 48
    /// One comparison in a linear search.
    static let comparison = 2
    /// One pass of a loop that hashes or allocates.
    static let step = 32
    /// For each byte of text that is handled character by character.
    static let character = 16

    static func of(_ time: Duration) -> Int { Int(time / .nanoseconds(10)) }
}

/// Counts memory and work, and refuses what exceeds `Limits.totalValueSize`.
protocol Budget {
    func spend(_ cost: Int) throws
}

extension Budget {
    /// Spends the footprint of a value and returns it. A value that is too large is refused after it is paid for.
    @discardableResult
    func charge(_ value: JSONValue) throws -> Int {
        let extent = try Extent(of: value)
        try spend(extent.footprint)
        try extent.check()
        return extent.footprint
    }
}

extension Session: Budget {}

/// The budget of work that is done without a session.
final class Meter: Budget {
    private(set) var spent: Int

    init(spent: Int = 0) { self.spent = spent }

    func spend(_ cost: Int) throws {
        spent += cost
        guard spent <= Limits.totalValueSize else {
            throw Fault(
                400, "The templates compute more than \(Limits.totalValueSize >> 20) MiB of values.",
                type: "RequestLimitExceeded")
        }
    }
}

/// How large a value is. Measuring stops soon after `size` has passed its maximum.
struct Extent {
    /// The longest string that needs no allocation.
    private static let inlineBytes = 15

    /// The bytes of all strings and keys, and 8 for each value. `Limits.valueSize` applies to this.
    private(set) var size = 0
    /// The bytes in memory, with each string as long as it is in JSON, the form in which it is stored and sent.
    private(set) var footprint = 0
    private var hasTooManyMarks = false
    private let maxSize: Int

    /// Throws if the value is nested too deeply.
    init(of value: JSONValue, maxSize: Int = Limits.valueSize, maxDepth: Int = Limits.valueDepth) throws {
        self.maxSize = maxSize
        try add(value, levelsLeft: maxDepth)
    }

    /// Throws unless a template may have or compute the value.
    func check() throws {
        guard size <= Limits.valueSize else { throw Fault.tooLarge }
        guard !hasTooManyMarks else { throw Fault.tooManyMarks }
    }

    private mutating func add(_ value: JSONValue, levelsLeft: Int) throws {
        guard levelsLeft >= 0 else { throw Fault.tooDeep }
        size += 8
        footprint += Cost.value
        switch value {
        case .null, .bool, .integer, .number: break
        case .string(let text): add(text)
        case .array(let elements):
            footprint += Cost.allocation
            for element in elements {
                guard size <= maxSize else { return }
                try add(element, levelsLeft: levelsLeft - 1)
            }
        case .object(let members):
            footprint += Cost.allocation
            for member in members {
                guard size <= maxSize else { return }
                footprint += Cost.key
                add(member.name)
                try add(member.value, levelsLeft: levelsLeft - 1)
            }
        }
    }

    private mutating func add(_ text: String) {
        let count = text.utf8.count
        size += count
        let (length, isASCII) = Self.scan(text)
        footprint += length + (count > Self.inlineBytes ? Cost.allocation : 0)
        if !isASCII, text.hasTooManyMarks { hasTooManyMarks = true }
    }

    /// `length` is at least that in JSON, where a control character takes 6 bytes and non-ASCII text up to 3 a byte.
    private static func scan(_ text: String) -> (length: Int, isASCII: Bool) {
        var text = text
        return text.withUTF8 { bytes in
            guard var next = bytes.baseAddress else { return (0, true) }
            let end = next + bytes.count
            var length = bytes.count
            var isASCII = true
            while next != end {
                let byte = next.pointee
                if byte < 0x20 || byte == 0x7F {
                    length += 5
                } else if byte > 0x7F || byte == 0x22 || byte == 0x5C {
                    length += 2
                    if byte > 0x7F { isASCII = false }
                }
                next += 1
            }
            return (length, isASCII)
        }
    }
}
