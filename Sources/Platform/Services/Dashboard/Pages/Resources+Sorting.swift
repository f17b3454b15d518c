import JSON
import PlatformKit

/// Sorts a list by one of its columns. The APIs sort by few fields and never by a linked name, so this does it.
extension Resources {
    private static let maxSortedRows = 1000

    private struct SortKey {
        let number: Double?
        let text: String

        var isEmpty: Bool { number == nil && text.isEmpty }
    }

    /// One page of the sorted list. `order` is a column's label, after a minus sign for descending order.
    func list(sortedBy order: String, after marker: String?, search: String?) throws -> (
        items: [JSONValue], next: String?
    ) {
        let isDescending = order.hasPrefix("-")
        guard let column = columns.first(where: { $0.label[...] == order.dropFirst(isDescending ? 1 : 0) }) else {
            throw Fault.invalid("The list has no such column to sort by.")
        }
        let (all, more) = try list(search: search, limit: Self.maxSortedRows)
        guard more == nil else { throw Fault(413, "At most 1,000 rows can be sorted. Narrow the list with a search.") }
        let scope = loadedScope(for: all)
        let keyed = all.map { (key: sortKey(column.template, in: scope.with($0)), item: $0) }
        let filled = keyed.filter { !$0.key.isEmpty }.sorted { left, right in
            let (low, high) = isDescending ? (right.key, left.key) : (left.key, right.key)
            return (low.number ?? 0, low.text) < (high.number ?? 0, high.text)
        }
        // Empty cells come last in both directions.
        let sorted = (filled + keyed.filter(\.key.isEmpty)).map(\.item)
        let rest = sorted.dropFirst(sorted.firstIndex { key(of: $0) == marker }.map { $0 + 1 } ?? 0)
        let items = Array(rest.prefix(page.pageSize))
        return (items, rest.count > items.count ? items.last.map { key(of: $0) } : nil)
    }

    private func sortKey(_ template: Template, in scope: Scope) -> SortKey {
        var number: Double?
        if case .expression(let expression) = template.parts.first { number = expression.number(in: scope) }
        return SortKey(number: number, text: Self.padded(text(of: template, in: scope).lowercased()))
    }

    /// With zeros before each run of digits, so that `web-9` comes before `web-10`.
    private static func padded(_ text: String) -> String {
        var (result, rest) = ("", text[...])
        while let first = rest.first {
            let run = rest.prefix { $0.isNumber == first.isNumber }
            if first.isNumber { result += String(repeating: "0", count: max(20 - run.count, 0)) }
            result += run
            rest = rest[run.endIndex...]
        }
        return result
    }
}
