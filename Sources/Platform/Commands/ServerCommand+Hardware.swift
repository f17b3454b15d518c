import ArgumentParser
import CommandKit
import Launch

/// The commands that change a server's hardware.
extension ServerCommand {
    struct Resize: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "resize",
            abstract: "Change a server's CPUs and memory. A running server restarts.",
            discussion: """
                If no flavor has these sizes, an administrator gets a new one. Other users get the next larger \
                one, reduced to these sizes.

                Example: ringfort server resize web --cpus 2 --memory 4GiB
                """)

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var size: SizeOptions
        @Option(help: "A flavor's name or id, instead of sizes.", completion: .names(.flavor)) var flavor: String?
        @Flag(help: "Keep the new size after an interrupted resize.") var confirm = false
        @Flag(help: "Return to the old size after an interrupted resize.") var revert = false
        @OptionGroup var confirmation: Confirmation

        func validate() throws {
            let choices = [size.cpus != nil || size.memory != nil, flavor != nil, confirm, revert]
            guard choices.count(where: { $0 }) == 1 else {
                throw ValidationError("Give --cpus, --memory or both; or one of --flavor, --confirm and --revert.")
            }
        }

        func run() throws {
            let wanted = try ServerSize(cpus: size.cpus, memory: size.memory)
            try cloud.run { session in
                let resize = try ServerResize(of: server, session, log: ProgressLog())
                if let wanted { return try resize.resize(to: wanted, confirm: confirmation.ask) }
                if let flavor { return try resize.resize(toFlavor: flavor, confirm: confirmation.ask) }
                return try resize.finish(keeping: confirm)
            }
        }
    }

    struct Attach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "attach",
            abstract: "Attach a volume, or an ISO image as a CD.",
            discussion: "Example: ringfort server attach web --volume data --size 10GiB")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(help: "A volume's name or id.", completion: .names(.volume)) var volume: String?
        @Option(
            help: "Create the volume with this size if it is missing. A bare number is in GiB.",
            transform: SizeOptions.gibibytes) var size: Int?
        @Option(
            help: "Create the volume from this image's name or id, file or URL.",
            completion: .names(.image, orFiles: true)) var image: String?
        @Option(
            help: ArgumentHelp("An ISO image's name or id, a file or a URL.", valueName: "image"),
            completion: .names(.image, orFiles: true)) var cd: String?

        func validate() throws {
            guard (volume == nil) != (cd == nil), volume != "", cd != "" else {
                throw ValidationError("Give either --volume or --cd.")
            }
            guard size == nil || volume != nil else { throw ValidationError("--size needs --volume.") }
            guard image == nil || volume != nil else { throw ValidationError("--image needs --volume.") }
        }

        func run() throws {
            let drives = try ServerDrives(of: server, cloud.signIn(), log: ProgressLog())
            if let volume, let image {
                print(try drives.attach(volume: volume, of: image, size: size).text(asJSON: cloud.json))
            } else if let volume {
                print(try drives.attach(volume: volume, size: size).text(asJSON: cloud.json))
            }
            if let cd { print(try drives.attach(cd: cd).text(asJSON: cloud.json)) }
        }
    }

    struct Detach: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "detach",
            abstract: "Detach a volume, or eject a CD. Unmount it in the guest first.",
            discussion: "Example: ringfort server detach web --volume data")

        @Argument(help: "The server's name or id.", completion: .names(.server)) var server: String
        @OptionGroup var cloud: ScopedAccessOptions
        @Option(help: "A volume's name, id or device.", completion: .names(.volume)) var volume: String?
        @Option(help: "A CD's image or device, as `server show` has it.", completion: .names(.image)) var cd: String?

        func run() throws {
            guard let name = volume ?? cd, volume == nil || cd == nil else {
                throw ValidationError("Give either --volume or --cd.")
            }
            try cloud.run { try ServerDrives(of: server, $0, log: ProgressLog()).detach(name, isCD: cd != nil) }
        }
    }
}
