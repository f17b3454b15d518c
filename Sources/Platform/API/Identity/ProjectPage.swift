package import PlatformKit

/// The response to `GET /v3/projects`.
package struct ProjectPage: Document {
    /// One project, which is also the response to `GET /v3/projects/{id}`.
    package struct Entry: Document {
        package static let envelope: Envelope = "project"
        @Field package var id: String

        package init() {}
    }

    /// The URLs of other pages.
    package struct Links: Document {
        package var next: String?

        package init() {}
    }

    @Field package var projects: [Entry]
    package var links: Links?

    package init() {}
}
