/// The projects in which a command looks for resources.
package enum ProjectScope: Equatable, Sendable {
    /// That of the session.
    case own
    case other(id: String)
    case all

    /// The id, if it is one other project.
    package var projectID: String? { if case .other(let id) = self { id } else { nil } }

    /// Narrows a list of all projects' resources.
    package func includes(_ project: String) -> Bool { projectID ?? project == project }
}
