import ArgumentParser
import Launch

/// Lets an administrator look beyond the project that they have signed in to.
struct ProjectScopeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Look in this project. For administrators.", valueName: "name")) var project: String?
    @Flag(help: "Look in all projects. For administrators.") var allProjects = false

    func validate() throws {
        guard project == nil || !allProjects else { throw ValidationError("Give either --project or --all-projects.") }
    }

    func scope(in session: CloudSession) throws -> ProjectScope {
        try session.scope(project: project, isAll: allProjects)
    }
}
