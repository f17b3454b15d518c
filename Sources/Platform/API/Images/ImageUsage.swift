/// The statuses in which an image has its data in the store.
private let storedStatuses: Set<String?> = ["active", "deactivated"]

/// The subject of `image.*`.
package struct ImageEvent: EventPart {
    @Lenient package var status: String?
    /// In bytes.
    @Lenient package var size: Int?

    /// What the image occupies in the store.
    package var storedBytes: Int { storedStatuses.contains(status) ? size ?? 0 : 0 }
}

/// What an image in a response occupies, and for whom.
package struct ImageUsage: Decodable, Sendable {
    package let id: String
    package let owner: String?
    private let status: String
    private let size: Int?

    /// What the image occupies in the store.
    package var storedBytes: Int { storedStatuses.contains(status) ? size ?? 0 : 0 }
}

/// The response to `GET /v2/images`.
package struct ImageUsagePage: Decodable, Sendable {
    package let images: [ImageUsage]
    /// The path of the next page, if there is one.
    package let next: String?
}
