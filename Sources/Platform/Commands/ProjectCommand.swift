import ArgumentParser
import CommandKit
import Launch

/// `ringfort project`
struct ProjectCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "project", abstract: "Create, list and delete projects. For administrators.",
        subcommands: [Create.self, List.self, Encryption.self, Delete.self])

    struct Create: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "create",
            abstract: "Create a project.", discussion: "Example: ringfort project create shop --member ann")

        @Argument(help: "The project's name.") var name: String
        @OptionGroup var cloud: CloudAccessOptions
        @Option(help: ArgumentHelp("What it is for.", valueName: "text")) var description: String?
        @Option(help: ArgumentHelp("Its domain, instead of your own.", valueName: "name")) var domain: String?
        @Option(help: ArgumentHelp("An existing user who gets the role member. Can be repeated.", valueName: "user"))
        var member: [String] = []

        func run() throws {
            try cloud.run {
                try ProjectClient($0).create(name, description: description, domain: domain, members: member)
            }
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the projects, and deleted ones that still have resources.",
            discussion: "Example: ringfort project list --json")

        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            try cloud.run { try ProjectClient($0).list() }
        }
    }

    struct Encryption: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "encryption",
            abstract: "Show or set whether a project's new volumes and objects must be encrypted.",
            discussion: "Example: ringfort project encryption shop --require")

        @Argument(help: "The project's name or id.") var project: String
        @OptionGroup var cloud: CloudAccessOptions
        @Flag(inversion: .prefixedNo, exclusivity: .exclusive, help: "Require encryption, or stop requiring it.")
        var require: Bool?

        func run() throws { try cloud.run { try ProjectClient($0).encryption(of: project, isRequired: require) } }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete an empty project, or with --purge all that it has too.",
            discussion: """
                A purge can be interrupted and repeated. It keeps what is locked or protected, and what another \
                project uses. The project then stays, disabled, and the exit status is 1.

                Example: ringfort project delete shop --purge --dry-run
                """)

        @Argument(help: "The project's name or id. It may have been deleted already.") var project: String
        @OptionGroup var cloud: CloudAccessOptions
        @Flag(help: "Delete its servers, volumes, buckets and all other resources. This cannot be undone.")
        var purge = false
        @Flag(help: "Confirm that the store's account with this id was a project's, though none is on record.")
        var unknownProject = false
        @Flag(help: "Only list what would be deleted.") var dryRun = false
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            let deletion = try ProjectDeletion(
                of: project, mayBeUnknown: unknownProject, cloud.signIn(), log: ProgressLog())
            guard !dryRun else { return print(try deletion.plan(purges: purge).text(asJSON: cloud.json)) }
            let (result, problem) = try deletion.run(purges: purge) { question in
                guard !purge || confirmation.yes || confirmation.isNeeded else {
                    throw CommandError("pass --yes to purge without being asked")
                }
                try confirmation.ask(question)
            }
            print(result.text(asJSON: cloud.json))
            if let problem { throw problem }
        }
    }
}
