import Cryptography
import Encoding
import JSON
import PlatformKit
import SQL

/// `/metadata` of volumes and snapshots.
struct MetadataHandlers<Item: Resource>: Sendable {
    let context: Context

    func routes(_ path: String, read: Rule, write: Rule) -> [Route] {
        [
            Route("GET", "\(path)/metadata", read, show),
            Route("POST", "\(path)/metadata", write) { try update($0, replaces: false) },
            Route("PUT", "\(path)/metadata", write) { try update($0, replaces: true) },
            Route("GET", "\(path)/metadata/{key}", read, showItem),
            Route("PUT", "\(path)/metadata/{key}", write, updateItem),
            Route("DELETE", "\(path)/metadata/{key}", write, deleteItem),
        ]
    }

    private func show(_ call: Call) throws -> Reply {
        let metadata = try context.read { try call.find(Item.self, in: $0).metadata }
        let headers = call.speaks(15) ? [(name: "ETag", value: Self.etag(metadata))] : []
        return Reply(200, ["metadata": metadata.stored], headers: headers)
    }

    private func update(_ call: Call, replaces: Bool) throws -> Reply {
        let items: [String: String] = try call.decode("metadata")
        return Reply(200, ["metadata": try change(call) { $0 = replaces ? items : $0.merging(items) { $1 } }.stored])
    }

    private func showItem(_ call: Call) throws -> Reply {
        let value = try context.read { try call.find(Item.self, in: $0).metadata[call["key"]] }
        guard let value else { throw Fault.notFound("Metadata item", call["key"]) }
        return Reply(200, ["meta": [call["key"]: .string(value)]])
    }

    private func updateItem(_ call: Call) throws -> Reply {
        let item: [String: String] = try call.decode("meta")
        guard Array(item.keys) == [call["key"]] else {
            throw Fault.invalid("The body must hold exactly the key that the URL names.")
        }
        _ = try change(call) { $0.merge(item) { $1 } }
        return Reply(200, ["meta": item.stored])
    }

    private func deleteItem(_ call: Call) throws -> Reply {
        _ = try change(call) { metadata in
            guard metadata.removeValue(forKey: call["key"]) != nil else {
                throw Fault.notFound("Metadata item", call["key"])
            }
        }
        return Reply(200)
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
            try Validation.metadata(item.metadata)
            try change.save(item)
            return item.metadata
        }
    }

    private static func etag(_ metadata: [String: String]) -> String {
        let digest = KeyedDigest.sha256.code(of: metadata.stored.encoded, key: Array("etag".utf8))
        return "\"\(String(decoding: ByteText.hex(Array(digest.prefix(16))), as: UTF8.self))\""
    }
}
