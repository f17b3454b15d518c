import Encoding
package import JSON

/// What a command prints: text for people, or a document for scripts.
package struct CommandResult {
    package let document: JSONValue
    package let lines: [String]

    package init(_ document: JSONValue, _ message: String) {
        self.document = document
        lines = [message]
    }

    package init(_ document: JSONValue, lines: [String]) {
        self.document = document
        self.lines = lines
    }

    /// A table whose first row has the headings, and notes below it.
    package init(_ document: JSONValue, table: [[String]], notes: [String]) {
        self.document = document
        lines = TextTable(rows: table).lines + notes
    }

    package func text(asJSON: Bool) -> String {
        asJSON ? document.text : lines.map(\.printable).joined(separator: "\n")
    }
}
