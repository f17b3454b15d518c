import ArgumentParser
import CommandKit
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

/// In place of `CloudAccessOptions` for a command that lists resources or finds them by name.
struct ScopedAccessOptions: ParsableArguments {
    @OptionGroup var projects: ProjectScopeOptions
    @OptionGroup var access: CloudAccessOptions

    var json: Bool { access.json }

    func signIn() throws -> CloudSession {
        let session = try access.signIn()
        session.scope = try projects.scope(in: session)
        return session
    }

    func run(_ command: (CloudSession) throws -> CommandResult) throws {
        print(try command(signIn()).text(asJSON: json))
    }
}
