import Cryptography
import Encoding
import JSON
import PlatformKit
import ServiceAPI
import SQL

/// `/metadata` of volumes and snapshots.
struct MetadataHandlers<Item: Resource>: Sendable {
    let context: Context

    func routes(_ path: String, read: Rule, write: Rule) -> [Route] {
        let all: RouteOption = [.takes("metadata"), .returns("metadata")]
        let one: RouteOption = [.takes("meta"), .returns("meta")]
        return [
            Route(.get, "\(path)/metadata", read, all, run: show),
            Route(.post, "\(path)/metadata", write, [all, .errors(412)], run: merge),
            Route(.put, "\(path)/metadata", write, [all, .errors(412)], run: replace),
            Route(.get, "\(path)/metadata/{key}", read, one, run: showItem),
            Route(.put, "\(path)/metadata/{key}", write, [one, .errors(412)], run: updateItem),
            Route(.delete, "\(path)/metadata/{key}", write, [200, .errors(412)], run: deleteItem),
        ]
    }

    private func show(_ call: Call) throws -> FullResponse<[String: String]> {
        let metadata = try context.read { try call.find(Item.self, in: $0).metadata }
        let headers = call.speaks(15) ? [(name: "ETag", value: Self.etag(metadata))] : []
        return FullResponse(metadata, headers: headers)
    }

    private func merge(_ call: Call, _ items: [String: String]) throws -> [String: String] {
        try change(call) { $0.merge(items) { $1 } }
    }

    private func replace(_ call: Call, _ items: [String: String]) throws -> [String: String] {
        try change(call) { $0 = items }
    }

    private func showItem(_ call: Call) throws -> [String: String] {
        let value = try context.read { try call.find(Item.self, in: $0).metadata[call["key"]] }
        guard let value else { throw Fault.notFound("Metadata item", call["key"]) }
        return [call["key"]: value]
    }

    private func updateItem(_ call: Call, _ item: [String: String]) throws -> [String: String] {
        guard Array(item.keys) == [call["key"]] else {
            throw Fault.invalid("The body must hold exactly the key that the URL names.")
        }
        _ = try change(call) { $0.merge(item) { $1 } }
        return item
    }

    private func deleteItem(_ call: Call) throws -> NoContent {
        _ = try change(call) { metadata in
            guard metadata.removeValue(forKey: call["key"]) != nil else {
                throw Fault.notFound("Metadata item", call["key"])
            }
        }
        return .done
    }

    private func change(_ call: Call, _ body: (inout [String: String]) throws -> Void) throws -> [String: String] {
        try context.write { change in
            var item = try call.find(Item.self, in: change)
            if call.speaks(15), let expected = call.header("if-match"), expected != "*",
                !expected.filter({ $0 != "\"" }).contains(Self.etag(item.metadata).filter { $0 != "\"" })
            {
                throw Fault(412, "The metadata has changed.")
            }
            try body(&item.metadata)
            try FieldOption.volumeMetadata.check(item.metadata, named: "metadata")
            try change.save(item)
            return item.metadata
        }
    }

    private static func etag(_ metadata: [String: String]) -> String {
        let digest = KeyedDigest.sha256.code(of: metadata.stored.encoded, key: Array("etag".utf8))
        return "\"\(String(decoding: ByteText.hex(Array(digest.prefix(16))), as: UTF8.self))\""
    }
}
