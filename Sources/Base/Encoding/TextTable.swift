/// Rows of text for people to read, in columns that are as wide as their cells need and two spaces apart.
///
/// The last cell of a row does not widen its column, so a row of one cell can be a note between the others.
package struct TextTable: CustomStringConvertible {
    private var rows: [[String]]

    package init(_ headings: String...) { rows = [headings] }

    package init(rows: [[String]]) { self.rows = rows }

    package mutating func add(_ cells: String...) { rows.append(cells) }

    package var lines: [String] {
        var widths = [Int](repeating: 0, count: rows.map(\.count).max() ?? 0)
        for row in rows {
            for (column, cell) in row.dropLast().enumerated() { widths[column] = max(widths[column], cell.count) }
        }
        return rows.map { row in
            guard let last = row.lastIndex(where: { !$0.isEmpty }) else { return "" }
            return zip(row[..<last], widths).map { $0 + String(repeating: " ", count: $1 - $0.count + 2) }.joined()
                + row[last]
        }
    }

    package var description: String { lines.joined(separator: "\n") }
}
