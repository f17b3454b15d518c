package import PlatformKit

/// What an image in a response occupies, and for whom.
package struct ImageUsage: Document {
    @Field package var id: ImageID
    package var owner: String?
    @Field var status: String
    var size: Int?

    package init() {}

    /// What the image occupies in the store.
    package var storedBytes: Int { Self.storedBytes(status: status, size: size) }

    static func storedBytes(status: String?, size: Int?) -> Int {
        status == "active" || status == "deactivated" ? size ?? 0 : 0
    }
}

/// The response to `GET /v2/images`.
package struct ImageUsagePage: Document {
    @Field package var images: [ImageUsage]
    /// The path of the next page, if there is one.
    package var next: String?

    package init() {}
}
