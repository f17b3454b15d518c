/// Writes the fields of comma-separated values (RFC 4180).
package enum CSV {
    private static let quote = UInt8(ascii: "\"")

    /// Returns a field in quotes.
    package static func quoted(_ field: [UInt8]) -> [UInt8] {
        [quote] + field.flatMap { $0 == quote ? [quote, quote] : [$0] } + [quote]
    }

    /// Returns a field in quotes, with an apostrophe if a spreadsheet would otherwise take it for a formula.
    package static func spreadsheetCell(_ text: String) -> String {
        let isFormula = text.utf8.first { $0 != UInt8(ascii: " ") }.map { "=+-@\t\r\n".utf8.contains($0) } ?? false
        return String(decoding: quoted((isFormula ? [UInt8(ascii: "'")] : []) + text.utf8), as: UTF8.self)
    }
}
