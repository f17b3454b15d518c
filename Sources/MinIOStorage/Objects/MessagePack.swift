internal import CMinIOStorage

/// A parsed MessagePack value. Strings, binaries and extensions are all slices of the input.
struct MessagePack {
    private let input: [UInt8]
    private let tokens: [PackedToken]
    private let index: Int

    /// The most values in one document. The library limits their nesting to 32.
    private static let maxValues = 1 << 20

    /// Parses the first value of `range`, and removes it from that.
    init(_ input: [UInt8], _ range: inout Range<Int>) throws(VolumeError) {
        var (offset, capacity) = (range.lowerBound, 256)
        let end = min(range.upperBound, input.count)
        while capacity <= Self.maxValues {
            var result: Int32 = 0
            let tokens = [PackedToken](unsafeUninitializedCapacity: capacity) { buffer, count in
                result = packed_parse(input, end, &offset, buffer.baseAddress, UInt32(capacity))
                count = max(Int(result), 0)
            }
            guard result >= 0 else { throw VolumeError("it is not valid MessagePack") }
            if result > 0 {
                range = offset..<end
                self.init(input, tokens, 0)
                return
            }
            capacity *= 16
        }
        throw VolumeError("it has more than \(Self.maxValues) values")
    }

    private init(_ input: [UInt8], _ tokens: [PackedToken], _ index: Int) {
        self.input = input
        self.tokens = tokens
        self.index = index
    }

    /// Also a Boolean, as 0 or 1.
    var integer: Int? { tokens[index].kind == .integer ? Int(tokens[index].value) : nil }

    /// Its indices are those of the input.
    var bytes: ArraySlice<UInt8>? {
        let token = tokens[index]
        return token.kind == .bytes ? input[Int(token.value)..<Int(token.value) + Int(token.length)] : nil
    }

    /// Empty unless it is an array.
    var elements: [MessagePack] {
        guard tokens[index].kind == .array else { return [] }
        var elements: [MessagePack] = []
        var next = index + 1
        while next < tokens[index].end {
            elements.append(MessagePack(input, tokens, next))
            next = Int(tokens[next].end)
        }
        return elements
    }

    /// Visits the members of a map whose names are strings.
    func forEachMember(_ visit: (_ name: ArraySlice<UInt8>, _ value: MessagePack) -> Void) {
        var next = index + 1
        while tokens[index].kind == .map, next < tokens[index].end {
            let value = Int(tokens[next].end)
            if let name = MessagePack(input, tokens, next).bytes { visit(name, MessagePack(input, tokens, value)) }
            next = Int(tokens[value].end)
        }
    }

    subscript(name: StaticString) -> MessagePack? {
        let wanted = UnsafeBufferPointer(start: name.utf8Start, count: name.utf8CodeUnitCount)
        var next = index + 1
        while tokens[index].kind == .map, next < tokens[index].end {
            let value = Int(tokens[next].end)
            if tokens[next].length == wanted.count,
                MessagePack(input, tokens, next).bytes?.elementsEqual(wanted) == true
            {
                return MessagePack(input, tokens, value)
            }
            next = Int(tokens[value].end)
        }
        return nil
    }
}

extension Collection<UInt8> {
    var text: String { String(decoding: self, as: UTF8.self) }
}
