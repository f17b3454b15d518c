import ArgumentParser
import CommandKit
import Encoding
import JSON
import Launch
import PlatformKit

/// `ringfort image`: the project's images, the image catalog, and the images of database engines.
struct ImageCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "image",
        abstract: "List and delete images, pull those of distributions, and register database images.",
        discussion: "Example: ringfort image pull debian-13",
        subcommands: [List.self, Catalog.self, Pull.self, Delete.self, RegisterDatabases.self])

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the project's images and the public ones.", discussion: "Example: ringfort image list")
        @OptionGroup var cloud: ScopedAccessOptions

        func run() throws { try cloud.run { try ProjectImages($0, log: ProgressLog()).list() } }
    }

    struct Delete: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete",
            abstract: "Delete images. Their servers and volumes stay. At a terminal, asks first.",
            discussion: "Example: ringfort image delete installer")
        @Argument(help: "The images' names or ids.", completion: .names(.image)) var images: [String]
        @OptionGroup var cloud: ScopedAccessOptions
        @OptionGroup var confirmation: Confirmation

        func run() throws {
            try cloud.run {
                try ProjectImages($0, log: ProgressLog()).delete(images, confirm: confirmation.askToDelete(in: $0))
            }
        }
    }

    struct Catalog: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "catalog",
            abstract: "List the images that can be pulled.", discussion: "Example: ringfort image catalog --json")
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            let catalog = CatalogClient(try cloud.signIn())
            guard !cloud.json else { return print(try catalog.document().text) }
            let entries = try catalog.entries()
            var table = TextTable("NAME", "SYSTEM", "USER", "STATUS")
            for entry in entries {
                let status = entry.status.rawValue.replacing("_", with: " ")
                table.add(entry.name, entry.title, entry.osAdminUser, entry.error.map { "\(status): \($0)" } ?? status)
            }
            for line in table.lines { print(line.printable) }
        }
    }

    struct Pull: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "pull",
            abstract: "Download the current build of an image, and check it against its published checksum.",
            discussion: """
                The node downloads it, and goes on if the command is interrupted. A build that the project already has \
                is not downloaded again. The setting images.catalog names a mirror.

                Example: ringfort image pull debian-13
                """)
        @Argument(help: "A name from `ringfort image catalog`.", completion: .names(.catalogEntry)) var name: String
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            guard !name.isEmpty else { throw ValidationError("the name must not be empty") }
            let (image, isNew) = try CatalogClient(cloud.signIn()).pull(name, log: ProgressLog())
            let document: JSONValue = ["name": .string(name), "id": .string(image), "downloaded": .bool(isNew)]
            print(cloud.json ? document.text : "\(name) is \(isNew ? "pulled" : "up to date"): image \(image)")
        }
    }

    struct RegisterDatabases: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "register-databases",
            abstract: "Upload database images, and make each the default version of its datastore.",
            discussion: """
                Needs an administrator. Build the images first:

                  /usr/share/ringfort/database-images/build-isolated ./databases redis

                Example: ringfort image register-databases ./databases redis
                """)
        @Argument(help: "The directory that the images were built in.", completion: .directory) var directory: String
        @Argument(help: "The engines. Defaults to all in the directory.") var engines: [String] = []
        @OptionGroup var cloud: CloudAccessOptions

        func run() throws {
            let images = try DatastoreImages(directory: directory, engines: engines)
            let registered = try images.register(cloud.signIn(), log: ProgressLog())
            let views = registered.map { one -> JSONValue in
                ["datastore": .string(one.name), "version": .string(one.version), "image_id": .string(one.image)]
            }
            guard !cloud.json else { return print(JSONValue.object([JSONMember("versions", .array(views))]).text) }
            for one in registered { print("Registered \(one.name) \(one.version)") }
        }
    }
}
