import ArgumentParser
import CommandKit
import Launch
import PlatformKit
import ServiceAPI

/// `ringfort trash`
struct TrashCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "trash", abstract: "Restore deleted servers, volumes, images and databases.",
        subcommands: [List.self, Show.self, Restore.self, Delete.self, Empty.self, SetLimits.self])

    private static var itemHelp: ArgumentHelp { "The item's id, or the name or id that the resource had." }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list", abstract: "List what is in the trash, newest first.",
            discussion: "Example: ringfort trash list")

        @Option(
            help: "Only those of one kind: server, volume, image or database.",
            transform: { text in
                guard let kind = TrashKind(rawValue: text) else {
                    throw ValidationError("expected server, volume, image or database")
                }
                return kind
            })
        var kind: TrashKind?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try TrashClient($0, log: ProgressLog()).list(kind: kind) } }
    }

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show an item of the trash.",
            discussion: "Example: ringfort trash show web-1")

        @Argument(help: TrashCommand.itemHelp) var item: String
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try TrashClient($0, log: ProgressLog()).show(item) } }
    }

    struct Restore: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "restore", abstract: "Bring an item back with its id and its snapshots.",
            discussion: "Example: ringfort trash restore web-1")

        @Argument(help: TrashCommand.itemHelp) var item: String
        @Option(help: "A name in place of its old one.") var name: String?
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try TrashClient($0, log: ProgressLog()).restore(item, as: name) } }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete items for good. At a terminal, asks first.",
            discussion: "Example: ringfort trash delete web-1")

        @Argument(help: "The items' ids, or the names or ids that the resources had.") var items: [String]
        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { try TrashClient($0, log: ProgressLog()).delete(items, confirm: confirmation.ask) }
        }
    }

    struct Empty: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "empty", abstract: "Delete all items for good. At a terminal, asks first.",
            discussion: "Example: ringfort trash empty")

        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run { try TrashClient($0, log: ProgressLog()).delete(nil, confirm: confirmation.ask) }
        }
    }

    struct SetLimits: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set how long the trash keeps items, and how much. For administrators.",
            discussion: "Example: ringfort trash set --expire-after 7d")

        @Option(
            help: ArgumentHelp("Keep items for this long, up to 365d. 0 makes deletions final.", valueName: "duration"),
            transform: { text in
                // A bare 7, meant as days, would empty the trash.
                guard Int(text) ?? 0 == 0, let seconds = try? OptionValues.wholeSeconds(text) else {
                    throw ValidationError("expected 0, or a duration with a unit, such as 12h or 7d")
                }
                return seconds
            })
        var expireAfter: Int?
        @Option(
            help: ArgumentHelp("What one project's trash holds, such as 5TiB, or `none`.", valueName: "size"),
            transform: { text in
                // A bare 5, meant as TiB, would empty the trash.
                guard text == "0" || text.last?.isLetter == true else {
                    throw ValidationError("expected none, or a size with a unit, such as 500GiB or 5TiB")
                }
                return try text == "none" ? Quotas.unlimited : SizeOptions.whole(text, unit: 1 << 30, "GiB")
            })
        var size: Int?
        @Option(help: ArgumentHelp("Only for this project, and not as the default.", valueName: "name"))
        var project: String?
        @OptionGroup var cloud: CloudAccessOptions
        @OptionGroup var confirmation: Confirmation

        func validate() throws {
            guard expireAfter != nil || size != nil else { throw ValidationError("Give --expire-after or --size.") }
            guard (0...TrashLimitsRequest.maxSeconds).contains(expireAfter ?? 0) else {
                throw ValidationError("--expire-after is at most 365d.")
            }
            guard size != 0 else { throw ValidationError("To turn the trash off, give --expire-after 0.") }
        }

        func run() throws {
            try cloud.run {
                try TrashClient($0, log: ProgressLog())
                    .set(seconds: expireAfter, gigabytes: size, project: project, confirm: confirmation.ask)
            }
        }
    }
}

extension Confirmation {
    /// The question before a deletion that the trash can undo.
    func askToDelete(in session: CloudSession) -> (_ projects: Set<String>) throws -> Void {
        { if isNeeded { try ask("Delete?", warning: session.deletionNotice(for: $0)) } }
    }
}
