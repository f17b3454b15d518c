import PlatformKit
import ServiceAPI

/// The tags of one resource.
struct ResourceTags: Document {
    static let unknownMembers: UnknownMembers? = .ignored
    fileprivate static let limits: FieldOption = [.maxCount(50), .each(.text)]

    @Field(ResourceTags.limits) var tags: [String]
}

extension ResourceRoutes {
    /// Neutron's tags have routes of their own.
    var tags: [Route] {
        [
            read("/tags") { item, _, _ in ResourceTags { $0.tags = item.common.tags } },
            read("/tags/{tag}", run: requireTag),
            action(.put, "/tags", "update_tags") { (item, request: ResourceTags, tx) in
                try store(request.tags, item, tx)
            },
            action(.post, "/tags", "create_tags") { (item, request: ResourceTags, tx) in
                try store(item.common.tags + request.tags, item, tx)
            },
            change(.put, "/tags/{tag}", "update_tags", 201, run: addTag),
            change(.delete, "/tags", "delete_tags", run: removeTags),
            change(.delete, "/tags/{tag}", "delete_tags", run: removeTag),
        ]
    }

    @discardableResult
    private func requireTag(_ item: Item, _ call: Call, _ tx: Transaction) throws -> NoContent {
        guard !item.common.tags.contains(call["tag"]) else { return .done }
        throw Fault.named(404, "TagNotFound", "Tag \(call["tag"].prefix(255)) could not be found.")
    }

    private func addTag(_ item: Item, _ call: Call, _ tx: Transaction) throws -> NoContent {
        try store(item.common.tags.filter { $0 != call["tag"] } + [call["tag"]], item, tx)
        return .done
    }

    private func removeTags(_ item: Item, _ call: Call, _ tx: Transaction) throws -> NoContent {
        try store([], item, tx)
        return .done
    }

    private func removeTag(_ item: Item, _ call: Call, _ tx: Transaction) throws -> NoContent {
        try requireTag(item, call, tx)
        try store(item.common.tags.filter { $0 != call["tag"] }, item, tx)
        return .done
    }

    @discardableResult
    private func store(_ tags: [String], _ item: Item, _ tx: Transaction) throws -> ResourceTags {
        let unique = Set(try ResourceTags.limits.check(tags, named: "tags", in: .neutron)).sorted()
        try tx.set(Rules.self, item) { $0.common.tags = unique }
        return ResourceTags { $0.tags = unique }
    }
}
