import JSON
import PlatformKit

/// The values of hidden parameters, which are masked in all that a stack reports except its declared outputs.
///
/// Masking reads a text once, however many secrets there are.
struct Secrets: Sendable {
    static let mask = "******"
    /// A shorter value would match by chance inside other words, so it is masked only where it stands alone.
    private static let minLength = 4
    /// Error messages may quote only the start of a value, so this many bytes give a secret away.
    private static let prefixLength = 16

    /// The start of one or more secrets.
    private struct Prefix {
        /// Its bytes from the top down, padded with zeros, so that prefixes sort as text does.
        let bits: UInt128
        let length: Int
        /// The longest secret that starts so.
        let secret: String
        /// The index of the longest other prefix that this one starts with.
        var parent: Int?

        func starts(_ window: UInt128) -> Bool { (bits ^ window).leadingZeroBitCount >= 8 * length }
    }

    /// The longest first.
    private(set) var values: [String] = []
    private var known: Set<String> = []
    /// Sorted by `bits`.
    private var prefixes: [Prefix] = []
    private var isFirstByte: [Bool] = []

    init(values: [String] = []) {
        known = Set(values)
        index()
    }

    /// Adds all strings and numbers in a value.
    mutating func add(_ value: JSONValue) throws {
        try collect(value)
        if known.count != values.count { index() }
    }

    func masking(_ text: String) -> String {
        guard text.utf8.count >= Self.minLength else { return known.contains(text) ? Self.mask : text }
        guard !prefixes.isEmpty else { return text }
        let bytes = Array(text.utf8)
        var result: [UInt8] = []
        // All bytes before this one are in the result, or behind a mask.
        var done = 0
        var position = 0
        while position < bytes.count {
            guard isFirstByte[Int(bytes[position])], let secret = secret(startingAt: position, in: bytes) else {
                position += 1
                continue
            }
            if position >= done {
                result += bytes[done..<position]
                result += Self.mask.utf8
            }
            // Where a secret was cut short, nothing tells where the rest of the text begins.
            let end = bytes[position...].starts(with: secret.utf8) ? position + secret.utf8.count : bytes.count
            done = max(done, end)
            // Another secret may begin in the last bytes of this one.
            position = max(position + 1, end - Self.prefixLength + 1)
        }
        return done == 0 ? text : String(decoding: result + bytes[done...], as: UTF8.self)
    }

    func masking(_ value: JSONValue) -> JSONValue {
        guard !values.isEmpty else { return value }
        switch value {
        case .string(let text): return .string(masking(text))
        case .integer, .number: return known.contains(value.plainText) ? .string(Self.mask) : value
        case .array(let values): return .array(values.map { masking($0) })
        case .object(let members): return .object(members.map { JSONMember(masking($0.name), masking($0.value)) })
        case .null, .bool: return value
        }
    }

    /// Masks the message of a fault that `body` throws.
    func guarding<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let fault as Fault where fault.status < 500 {
            throw Fault(fault.status, masking(fault.message), type: fault.name)
        }
    }

    private mutating func collect(_ value: JSONValue) throws {
        for element in value.elements { try collect(element) }
        for member in value.entries { try collect(member.value) }
        guard value.string != nil || value.double != nil, value != .unknown, value != "" else { return }
        known.insert(value.plainText)
        // Messages also quote values as JSON.
        let quoted = JSONValue.string(value.plainText).encoded
        known.insert(String(decoding: quoted.dropFirst().dropLast(), as: UTF8.self))
        guard known.count <= Limits.hiddenValues else {
            throw Fault.invalid("Hidden parameters hold at most \(Limits.hiddenValues) values.")
        }
    }

    private mutating func index() {
        values = known.sorted { ($1.utf8.count, $0) < ($0.utf8.count, $1) }
        var seen: Set<UInt128> = []
        prefixes = values.filter { $0.utf8.count >= Self.minLength }
            .map { Prefix(bits: Self.window($0.utf8), length: min($0.utf8.count, Self.prefixLength), secret: $0) }
            .filter { seen.insert($0.bits).inserted }
            .sorted { $0.bits < $1.bits }
        isFirstByte = prefixes.isEmpty ? [] : Array(repeating: false, count: 256)
        for index in prefixes.indices {
            isFirstByte[Int(prefixes[index].bits >> 120)] = true
            prefixes[index].parent = longestPrefix(of: prefixes[index].bits, before: index)
        }
    }

    /// The secret whose prefix is the longest one that the text has at a position.
    private func secret(startingAt position: Int, in bytes: [UInt8]) -> String? {
        let window = Self.window(bytes[position...])
        var low = 0
        var high = prefixes.count
        while low < high {
            let middle = (low + high) / 2
            if prefixes[middle].bits <= window { low = middle + 1 } else { high = middle }
        }
        return longestPrefix(of: window, before: low).map { prefixes[$0].secret }
    }

    /// Whatever starts a window also starts the last prefix that sorts before it, so only parents need a look.
    private func longestPrefix(of window: UInt128, before end: Int) -> Int? {
        var candidate = end > 0 ? end - 1 : nil
        while let index = candidate, !prefixes[index].starts(window) { candidate = prefixes[index].parent }
        return candidate
    }

    private static func window(_ bytes: some Collection<UInt8>) -> UInt128 {
        var bits: UInt128 = 0
        withUnsafeMutableBytes(of: &bits) { $0.copyBytes(from: bytes.prefix(prefixLength)) }
        return UInt128(bigEndian: bits)
    }
}
