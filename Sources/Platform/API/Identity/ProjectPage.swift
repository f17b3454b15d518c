/// The response to `GET /v3/projects`.
package struct ProjectPage: Decodable, Sendable {
    /// One project.
    package struct Entry: Decodable, Sendable {
        package let id: String
    }

    /// The URLs of other pages.
    package struct Links: Decodable, Sendable {
        package let next: String?
    }

    package let projects: [Entry]
    package let links: Links?
}

/// The response to `GET /v3/projects/{id}`.
package struct ProjectResponse: Decodable, Sendable {
    package let project: ProjectPage.Entry
}
