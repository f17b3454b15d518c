import Mustache

/// The values for a template: strings, numbers, flags, views and arrays of views.
///
/// Every string is escaped here, byte by byte. Mustache's own escaping compares characters, and so lets a quote pass
/// that is followed by a combining mark. A name that a view lacks is empty; enclosing views are not searched.
struct View: ExpressibleByDictionaryLiteral, MustacheParent {
    private var values: [String: Any] = [:]

    init(dictionaryLiteral elements: (String, Any?)...) {
        for (name, value) in elements { values[name] = value }
    }

    mutating func set(_ name: String, _ value: Any?) { values[name] = value }

    func child(named name: String) -> Any? {
        guard let value = values[name] else { return Escaped("") }
        // The name of a partial, which Mustache needs as a plain string.
        if name == "template" { return value }
        guard type(of: value) == String.self, let text = value as? String else { return value }
        return Escaped(text)
    }
}

private struct Escaped: MustacheCustomRenderable, MustacheParent {
    let renderText: String
    var isNull: Bool { renderText.isEmpty }

    init(_ text: String) {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(text.utf8.count)
        for byte in text.utf8 {
            switch Unicode.Scalar(byte) {
            case "<", ">", "&", "\"", "'": bytes += "&#\(byte);".utf8
            default: bytes.append(byte)
            }
        }
        renderText = String(decoding: bytes, as: UTF8.self)
    }

    /// Inside a section on a string, names are still those of the view.
    func child(named: String) -> Any? { nil }
}
