internal import NIOCore
import Proxy
internal import Ring

/// What came of a request that does many things: always sent with 200, so that the status proper is in the body.
struct BulkReport {
    /// What was done, for the root of XML.
    enum Kind: String {
        case delete
        case extract
        case upload
    }

    var kind: Kind
    /// `201 Created`
    var status: String
    var body = ""
    /// Further lines, such as `Number Deleted`.
    var lines: [(name: String, value: String)] = []
    /// Numbers among them, which JSON shows as such.
    var counts: [(name: String, value: Int)] = []
    /// Percent-encoded paths, and what became of them.
    var errors: [(path: [UInt8], status: String)] = []

    init(_ kind: Kind, status: Int) {
        self.kind = kind
        self.status = Self.text(status)
    }

    /// `404 Not Found`
    static func text(_ status: Int) -> String { "\(status) \(SwiftErrorBody.reason(status))" }

    /// Makes a failure the outcome.
    mutating func fail(_ error: OperationError) {
        status = Self.text(error.status)
        body = String(decoding: error.text ?? SwiftErrorBody.plain(error.status), as: UTF8.self)
    }

    func render(_ format: ListingFormat) -> ByteBuffer {
        switch format {
        case .json: ByteBuffer(bytes: json.encoded)
        case .xml, .textXML: xml
        case .text: ByteBuffer(string: text)
        }
    }

    /// Sorted by name, as clients have always seen them.
    private var sorted: [(name: String, value: String)] {
        let all =
            lines + counts.map { ($0.name, String($0.value)) }
            + [("Response Status", status), ("Response Body", body)]
        return all.sorted { $0.name < $1.name }
    }

    private var json: JSONValue {
        let members =
            lines.map { JSONMember($0.name, .string($0.value)) }
            + counts.map { JSONMember($0.name, .integer($0.value)) }
        let problems = errors.map { JSONValue.array([.text($0.path), .string($0.status)]) }
        return .object(
            [JSONMember("Response Status", .string(status)), JSONMember("Response Body", .string(body))] + members
                + [JSONMember("Errors", .array(problems))])
    }

    private var text: String {
        sorted.map { "\($0.name): \($0.value)\n" }.joined() + "Errors:\n"
            + errors.map { "\(String(decoding: $0.path, as: UTF8.self)), \($0.status)\n" }.joined()
    }

    /// Without a declaration: white space may have been sent before it.
    private var xml: ByteBuffer {
        var text = ByteBuffer(string: "<\(kind.rawValue)>\n")
        func write(_ tag: String, _ value: [UInt8]) {
            text.writeString("<\(tag)>")
            text.writeXML(value)
            text.writeString("</\(tag)>")
        }
        for (name, value) in sorted {
            write(name.split(separator: " ").joined(separator: "_").lowercased(), Array(value.utf8))
            text.writeString("\n")
        }
        text.writeString("<errors>\n")
        for (path, status) in errors {
            text.writeString("<object>")
            write("name", path)
            write("status", Array(status.utf8))
            text.writeString("</object>\n")
        }
        text.writeString("</errors>\n</\(kind.rawValue)>\n")
        return text
    }
}

extension ByteBuffer {
    /// Appends character data of XML, behind a tag.
    fileprivate mutating func writeXML(_ text: [UInt8]) {
        writeWithUnsafeMutableBytes(minimumWritableBytes: text.count * ByteCursor.longestEscape + 1) { memory in
            guard let start = memory.baseAddress else { return 0 }
            var cursor = ByteCursor(start)
            text.withUnsafeBytes { cursor.put(xml: $0) }
            return cursor.position - start
        }
    }
}
