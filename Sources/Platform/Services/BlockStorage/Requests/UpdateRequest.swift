import PlatformKit
import ServiceAPI

/// The body of `PUT` on a volume, a snapshot or a backup. Null clears a name or a description.
struct UpdateRequest<Item: Resource>: Document {
    static var envelope: Envelope { Envelope(Item.table) }
    static var unknownMembers: UnknownMembers? { .refusedSince(53) }

    @Field([.alias("display_name"), .volumeText]) var name: String?
    @Field([.alias("display_description"), .volumeText]) var description: String?
    @Field([.ignoresNull, .volumeMetadata]) var metadata: [String: String] = [:]
}

extension Change {
    /// Updates the resource in the call's path, and returns it.
    func update<Item>(_ call: Call, _ body: Deferred<UpdateRequest<Item>>) throws -> Item {
        var item = try call.find(Item.self, in: self)
        let request = try body.decode()
        request.$name.apply(to: &item.name)
        request.$description.apply(to: &item.description)
        request.$metadata.apply(to: &item.metadata)
        try save(item, event: "update.end")
        return item
    }
}
