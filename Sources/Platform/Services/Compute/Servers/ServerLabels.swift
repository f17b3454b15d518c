import PlatformKit
import SQL
import ServiceAPI

/// A server's metadata and tags, which can be changed during any task.
struct ServerLabels: Sendable {
    private struct Metadata: Document {
        static let unknownMembers: UnknownMembers? = .ignored

        @Field(.serverMetadata) var metadata: [String: String]
    }

    private struct Item: Document {
        static let unknownMembers: UnknownMembers? = .ignored

        @Field(.serverMetadata) var meta: [String: String]
    }

    private struct Tags: Document {
        static let unknownMembers: UnknownMembers? = .ignored

        @Field(.serverTags) var tags: [String]
    }

    let context: Context

    var routes: [Route] { metadataRoutes + tagRoutes }

    @discardableResult
    private func label(_ call: Call, _ body: (inout Server) throws -> Void) throws -> Server {
        try context.update(call) { server, change in
            let tasks = server.taskState.map { [$0] } ?? []
            try server.require([.active, .paused, .suspended, .stopped], to: "update", call, during: tasks)
            let before = server.metadata.count
            try body(&server)
            try StartOrder.check(server.metadata)
            guard server.metadata.count > before else { return }
            try Usage.require(.metadataItems, total: server.metadata.count, in: server.projectID, change.rows)
            try FieldOption.serverMetadata.check(server.metadata, named: "metadata")
        }
    }

    // MARK: Metadata

    private var metadataRoutes: [Route] {
        let path = "/servers/{id}/metadata"
        let read = Rule.reader("server-metadata:show")
        let write = Rule.writer("server-metadata:update")
        return [
            Route(.get, path, read, run: listItems),
            Route(.post, path, write, run: mergeItems),
            Route(.put, path, write, run: replaceItems),
            Route(.get, path + "/{key}", read, run: showItem),
            Route(.put, path + "/{key}", write, run: setItem),
            Route(.delete, path + "/{key}", write, run: deleteItem),
        ]
    }

    private func listItems(_ call: Call) throws -> Metadata {
        try Metadata { $0.metadata = try context.server(call).metadata }
    }

    private func mergeItems(_ call: Call, _ request: Deferred<Metadata>) throws -> Metadata {
        let server = try label(call) { server in server.metadata.merge(try request.decode().metadata) { $1 } }
        return Metadata { $0.metadata = server.metadata }
    }

    private func replaceItems(_ call: Call, _ request: Deferred<Metadata>) throws -> Metadata {
        let server = try label(call) { $0.metadata = try request.decode().metadata }
        return Metadata { $0.metadata = server.metadata }
    }

    private func showItem(_ call: Call) throws -> Item {
        let found = try context.server(call).metadata.filter { $0.key == call["key"] }
        guard !found.isEmpty else { throw Fault.notFound("Metadata item", call["key"]) }
        return Item { $0.meta = found }
    }

    private func setItem(_ call: Call, _ item: Item) throws -> Item {
        guard Array(item.meta.keys) == [call["key"]] else { throw Fault.invalid("Request body and URI mismatch") }
        try label(call) { server in server.metadata.merge(item.meta) { $1 } }
        return item
    }

    private func deleteItem(_ call: Call) throws -> NoContent {
        try label(call) { server in
            guard server.metadata.removeValue(forKey: call["key"]) == nil else { return }
            throw Fault.notFound("Metadata item", call["key"])
        }
        return .done
    }

    // MARK: Tags

    private var tagRoutes: [Route] {
        let path = "/servers/{id}/tags"
        let read = Rule.reader("os-server-tags:show")
        let write = Rule.writer("os-server-tags:update")
        return [
            Route(.get, path, read, .since(26), run: listTags),
            Route(.put, path, write, .since(26), run: replaceTags),
            Route(.delete, path, write, .since(26), run: deleteTags),
            Route(.get, path + "/{tag}", read, .since(26), run: checkTag),
            Route(.put, path + "/{tag}", write, [201, 204, .since(26)], run: addTag),
            Route(.delete, path + "/{tag}", write, .since(26), run: deleteTag),
        ]
    }

    private func listTags(_ call: Call) throws -> Tags { try Tags { $0.tags = try context.server(call).tags } }

    private func replaceTags(_ call: Call, _ request: Tags) throws -> Tags {
        try label(call) { $0.tags = request.tags }
        return request
    }

    private func deleteTags(_ call: Call) throws -> NoContent {
        try label(call) { $0.tags.removeAll() }
        return .done
    }

    private func checkTag(_ call: Call) throws -> NoContent {
        guard try context.server(call).tags.contains(call["tag"]) else { throw Fault.notFound("Tag", call["tag"]) }
        return .done
    }

    private func addTag(_ call: Call) throws -> FullResponse<NoContent> {
        var isNew = false
        try label(call) { server in
            isNew = !server.tags.contains(call["tag"])
            if isNew { server.tags = try FieldOption.serverTags.check(server.tags + [call["tag"]], named: "tags") }
        }
        return isNew ? FullResponse(.done, headers: [("Location", call.url())]) : FullResponse(.done, status: 204)
    }

    private func deleteTag(_ call: Call) throws -> NoContent {
        try label(call) { server in
            guard server.tags.contains(call["tag"]) else { throw Fault.notFound("Tag", call["tag"]) }
            server.tags.removeAll { $0 == call["tag"] }
        }
        return .done
    }
}
