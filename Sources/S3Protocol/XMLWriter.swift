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

    package mutating func add(_ name: StaticString, _ text: some Collection<UInt8>) {
        open(name)
        write(text)
        close(name)
    }

    package mutating func add(_ name: String, _ text: some Collection<UInt8>) {
        buffer.writeString("<\(name)>")
        write(text)
        buffer.writeString("</\(name)>")
    }

    package mutating func add(_ name: StaticString, _ text: StaticString) {
        open(name)
        buffer.writeStaticString(text)
        close(name)
    }

    package mutating func add(_ name: StaticString, _ number: some BinaryInteger) {
        open(name)
        buffer.writeString(String(number))
        close(name)
    }

    package mutating func add(_ name: StaticString, _ flag: Bool) { add(name, flag ? "true" : "false") }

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

    private mutating func open(_ name: StaticString) {
        buffer.writeStaticString("<")
        buffer.writeStaticString(name)
        buffer.writeStaticString(">")
    }

    private mutating func close(_ name: StaticString) {
        buffer.writeStaticString("</")
        buffer.writeStaticString(name)
        buffer.writeStaticString(">")
    }

    /// Characters that XML 1.0 can't carry become U+FFFD; clients that have such names ask for `encoding-type=url`.
    private mutating func write(_ text: some Collection<UInt8>) {
        if text.allSatisfy({ $0 >= 32 && $0 < 128 && !Self.escaped.contains($0) }) {
            buffer.writeBytes(text)
            return
        }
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

    private static let escaped = Array("&<>\"".utf8)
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
