import PlatformKit
import SQL
import ServiceAPI

extension ListQuery {
    /// Resources in a page, also when the request sets no limit.
    private static var maxLimit: Int { 1000 }

    private var limit: Int { controls.limit == 0 ? Self.maxLimit : min(controls.limit, Self.maxLimit) }

    /// `parent` narrows the list to the children of the resource in the path.
    func page(within parent: Condition?, _ call: Call, _ tx: Transaction) throws -> Paged<Selected<Rules.View>> {
        let scope = tx.scope(Rules.self)
        let visible = Page.Filter(scope.sql, scope.values)
        var filter = visible
        for condition in try conditions(tx) { filter.add(condition.sql, condition.values) }
        if let parent { filter.add(parent.sql, parent.values) }
        var page = Page(call, table: Rules.table, order: try order(tx), limit: limit, marker: controls.marker)
        page.unknownMarker = controls.marker.map { Rules.notFound(ResourceID($0)) }
        let (rows, hasMore) = try page.slice(where: filter, markers: visible, in: tx.rows)
        tx.workload.add(rows)

        var ids: [String] = []
        var views: [Rules.View] = []
        for row in rows {
            let item = try tx.decode(Rules.self, row)
            ids.append(item.id.text)
            views.append(try tx.view(Rules.self, item))
            // A page ends early if its resources are large, as security groups with many rules are.
            if tx.workload.total > Workload.pageLimit { break }
        }
        if controls.pageReverse {
            ids.reverse()
            views.reverse()
        }
        let links = links(around: ids, hasMore: hasMore || ids.count < rows.count, call)
        return Paged(controls.selection.select(from: views), links: links)
    }

    /// As in Neutron, a full page links to the next one even if that is empty, and an empty page to the last one.
    private func links(around ids: [String], hasMore: Bool, _ call: Call) -> [LinkView] {
        func link(_ relation: String, from id: String?, reverse: String?) -> LinkView {
            LinkView(relation, call.url(with: [("limit", "\(limit)"), ("marker", id), ("page_reverse", reverse)]))
        }
        let isReversed = controls.pageReverse
        let hasMarker = controls.marker != nil
        let hasLimit = controls.limit != 0
        var links: [LinkView] = []
        if !ids.isEmpty, isReversed ? hasMarker : hasMore || hasLimit && ids.count == limit {
            links.append(link("next", from: ids.last, reverse: nil))
        }
        if ids.isEmpty ? hasMarker && !isReversed : hasLimit || hasMarker || isReversed && hasMore {
            links.append(link("previous", from: ids.first, reverse: "True"))
        }
        return links
    }
}
