internal import Access
package import NIOCore

/// Writes the documents that S3's clients read, element by element.
///
///     var xml = XMLWriter("ListBucketResult")
///     xml.add("Name", bucket)
///     let body = xml.finish()
package struct XMLWriter {
    private var buffer = ByteBuffer()
    private let root: String

    /// What every document begins with.
    package static let declaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"

    private static let namespace: StaticString = "http://s3.amazonaws.com/doc/2006-03-01/"

    /// - Parameter hasNamespace: left out for errors only, as Amazon does.
    package init(_ root: StaticString, hasNamespace: Bool = true, capacity: Int = 512) {
        self.init(root: "\(root)", namespace: hasNamespace ? Self.namespace : nil, capacity: capacity)
    }

    /// - Parameter name: of an element that was read.
    fileprivate init(named name: [UInt8]) {
        self.init(root: String(decoding: name, as: UTF8.self), namespace: Self.namespace)
    }

    /// - Parameter namespace: that of the service which answers; `nil`: none.
    package init(root: String, namespace: StaticString?, capacity: Int = 512) {
        self.root = root
        buffer.reserveCapacity(capacity)
        buffer.writeString(Self.declaration)
        buffer.writeString("<\(root)")
        buffer.writeString(namespace.map { " xmlns=\"\($0)\">" } ?? ">")
    }

    package mutating func finish() -> ByteBuffer {
        buffer.writeString("</\(root)>")
        return buffer
    }

    /// An element with others in it.
    package mutating func add(_ name: StaticString, _ body: (inout XMLWriter) -> Void) {
        open(name)
        body(&self)
        close(name)
    }

    /// - Parameter name: one that is only known when it is written.
    package mutating func add(named name: String, _ body: (inout XMLWriter) -> Void) {
        buffer.writeString("<\(name)>")
        body(&self)
        buffer.writeString("</\(name)>")
    }

    // Generic functions are not specialized for other targets, so the types that listings use have overloads.

    package mutating func add(_ name: StaticString, _ text: [UInt8]) {
        text.withUnsafeBytes { text in
            if Self.isPlain(text) { return add(name, length: text.count) { $0.copyMemory(from: text) } }
            open(name)
            write(escaping: text)
            close(name)
        }
    }

    package mutating func add(_ name: StaticString, _ text: some Collection<UInt8>) { add(name, Array(text)) }

    /// A literal name would otherwise become a `String`.
    @_disfavoredOverload
    package mutating func add(_ name: String, _ text: some Collection<UInt8>) {
        buffer.writeString("<\(name)>")
        write(Array(text))
        buffer.writeString("</\(name)>")
    }

    package mutating func add(_ name: StaticString, _ text: StaticString) {
        add(name, length: text.utf8CodeUnitCount) {
            $0.copyMemory(from: UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
        }
    }

    /// Text in quotation marks, as an ETag is written.
    package mutating func add(_ name: StaticString, quoted text: [UInt8]) {
        guard text.withUnsafeBytes(Self.isPlain) else { return add(name, [34] + text + [34]) }
        add(name, length: text.count + 12) { target in
            guard var position = target.baseAddress else { return }
            Self.put("&quot;", at: &position)
            position.copyMemory(from: text, byteCount: text.count)
            position += text.count
            Self.put("&quot;", at: &position)
        }
    }

    /// A time as `2009-10-12T17:50:30.000Z`.
    package mutating func add(_ name: StaticString, epochSeconds: Int64) {
        let date = CivilDate(epochSeconds: epochSeconds)
        add(name, length: 24) { text in
            guard var position = text.baseAddress else { return }
            Self.put("0000-00-00T00:00:00.000Z", at: &position)
            Self.put(digitsOf: UInt64(clamping: min(date.year, 9999)), before: 4, in: text)
            Self.put(digitsOf: UInt64(date.month), before: 7, in: text)
            Self.put(digitsOf: UInt64(date.day), before: 10, in: text)
            Self.put(digitsOf: UInt64(date.hour), before: 13, in: text)
            Self.put(digitsOf: UInt64(date.minute), before: 16, in: text)
            Self.put(digitsOf: UInt64(date.second), before: 19, in: text)
        }
    }

    package mutating func add(_ name: StaticString, _ number: Int64) {
        guard number >= 0 else { return add(name, Array(String(number).utf8)) }
        var (length, rest) = (1, number)
        while rest >= 10 { (length, rest) = (length + 1, rest / 10) }
        add(name, length: length) { Self.put(digitsOf: UInt64(number), before: $0.count, in: $0) }
    }

    package mutating func add(_ name: StaticString, _ number: some BinaryInteger) {
        if let small = Int64(exactly: number) { add(name, small) } else { add(name, Array(String(number).utf8)) }
    }

    package mutating func add(_ name: StaticString, _ flag: Bool) { add(name, (flag ? "true" : "false") as StaticString) }

    package mutating func add(text: [UInt8]) { write(text) }

    /// An element that was read.
    package mutating func add(_ element: XMLElement) {
        let name = String(decoding: element.name, as: UTF8.self)
        buffer.writeString("<\(name)>")
        if element.children.isEmpty { write(element.text) } else { element.children.forEach { add($0) } }
        buffer.writeString("</\(name)>")
    }

    /// Markup that needs no escapes, such as an element with attributes.
    package mutating func add(raw text: StaticString) { buffer.writeStaticString(text) }

    /// An element whose text has a known length and is written by `fill`.
    @inline(__always)
    private mutating func add(_ name: StaticString, length: Int, fill: (UnsafeMutableRawBufferPointer) -> Void) {
        let total = 2 * name.utf8CodeUnitCount + length + 5
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: total) { memory in
            guard var position = memory.baseAddress else { return 0 }
            Self.put(tag: "<", name, at: &position)
            fill(UnsafeMutableRawBufferPointer(start: position, count: length))
            position += length
            Self.put(tag: "</", name, at: &position)
            return total
        }
    }

    private mutating func open(_ name: StaticString) { write(tag: "<", name) }

    private mutating func close(_ name: StaticString) { write(tag: "</", name) }

    @inline(__always)
    private mutating func write(tag start: StaticString, _ name: StaticString) {
        let total = start.utf8CodeUnitCount + name.utf8CodeUnitCount + 1
        buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: total) { memory in
            guard var position = memory.baseAddress else { return 0 }
            Self.put(tag: start, name, at: &position)
            return total
        }
    }

    @inline(__always)
    private static func put(tag start: StaticString, _ name: StaticString, at position: inout UnsafeMutableRawPointer) {
        put(start, at: &position)
        put(name, at: &position)
        put(">", at: &position)
    }

    @inline(__always)
    private static func put(_ text: StaticString, at position: inout UnsafeMutableRawPointer) {
        position.copyMemory(from: text.utf8Start, byteCount: text.utf8CodeUnitCount)
        position += text.utf8CodeUnitCount
    }

    private static func put(digitsOf number: UInt64, before end: Int, in text: UnsafeMutableRawBufferPointer) {
        var (rest, index) = (number, end)
        repeat {
            index -= 1
            text[index] = 48 &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        } while rest > 0
    }

    /// Whether text is printable ASCII without `"`, `&`, `<` and `>`. It has no early exit, so that it is vectorized.
    private static func isPlain(_ text: UnsafeRawBufferPointer) -> Bool {
        var found: UInt8 = 0
        for index in 0..<text.count {
            let byte = text[index]
            found |= (byte &- 32 >= 96 ? 1 : 0) as UInt8
            found |= (byte | 4 == UInt8(ascii: "&") ? 1 : 0) as UInt8
            found |= (byte | 2 == UInt8(ascii: ">") ? 1 : 0) as UInt8
        }
        return found == 0
    }

    private mutating func write(_ text: [UInt8]) {
        text.withUnsafeBytes { if Self.isPlain($0) { buffer.writeBytes($0) } else { write(escaping: $0) } }
    }

    /// Characters that XML 1.0 can't carry become U+FFFD; clients that have such names ask for `encoding-type=url`.
    private mutating func write(escaping text: UnsafeRawBufferPointer) {
        for scalar in String(decoding: text, as: UTF8.self).unicodeScalars {
            switch scalar {
            case "&": buffer.writeStaticString("&amp;")
            case "<": buffer.writeStaticString("&lt;")
            case ">": buffer.writeStaticString("&gt;")
            case "\"": buffer.writeStaticString("&quot;")
            case "\r": buffer.writeStaticString("&#13;")
            case "\n", "\t": buffer.writeInteger(UInt8(scalar.value))
            case _ where scalar.value < 32 || scalar.value == 0xFFFE || scalar.value == 0xFFFF:
                buffer.writeStaticString("\u{FFFD}")
            default: buffer.writeString(String(scalar))
            }
        }
    }
}

extension S3Error {
    /// The body of the answer.
    package func document(resource: [UInt8], requestID: [UInt8]) -> ByteBuffer {
        var xml = XMLWriter("Error", hasNamespace: false)
        xml.add("Code", Array(code.rawValue.utf8))
        xml.add("Message", Array(message.utf8))
        for detail in details { xml.add(detail.name, detail.value) }
        xml.add("Resource", resource)
        xml.add("RequestId", requestID)
        return xml.finish()
    }
}

extension XMLElement {
    /// The element as a document of its own. White space between elements is left out.
    package func written() -> ByteBuffer {
        var xml = XMLWriter(named: name)
        for child in children { xml.add(child) }
        if children.isEmpty { xml.add(text: text) }
        return xml.finish()
    }
}
