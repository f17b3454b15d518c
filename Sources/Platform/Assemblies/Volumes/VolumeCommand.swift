import Access
import ArgumentParser
import AuditLog
import BlockStorage
import CloudCommands
import Glibc
import NodeCommands
import PlatformKit
import VolumeExport

/// `ringfort volume`: the project's volumes, and the parts of block storage that its API does not cover.
struct VolumeCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "volume", abstract: "List, delete, rewind and export volumes, and manage backup targets.",
        discussion: "`ringfort server attach` creates one. `openstack volume` has their snapshots and backups.",
        subcommands: volumeCommands + [
            VolumeExportCommand.self, VolumeUsageCommand.self, volumeRewindCommand, volumeBackupCommand,
            BackupTargetCommand.self,
            VolumeExportRequestCommand.self,
        ])

    /// Where the node's block storage tables are. Throws if the node has never run the service.
    static func database(in directory: ClusterDirectory) throws -> String {
        _ = try directory.open()
        let server = try MemberFile.openOrCreate(directory).databaseForCommand
        let path = CloudFiles.database(of: BlockStorageAssembly.database, directory, server: server)
        guard server != nil || access(path, F_OK) == 0 else {
            throw CommandError("This node has no block storage service. Start it with --cloud-port.")
        }
        return path
    }
}

/// `ringfort volume export`
struct VolumeExportCommand: ServingCommand {
    static let configuration = CommandConfiguration(
        commandName: "export", abstract: "Serve a volume over NBD on a Unix socket.",
        discussion: """
            Attaches the volume to this machine, prints "ready" and an NBD URI, and serves until SIGTERM or Ctrl-C. \
            It keeps running while the node restarts; requests wait while the store is unreachable.

            A second export of the same volume takes over, and the first one can no longer write.

            Example:
              ringfort volume export my-volume --data ./data --socket /tmp/my-volume.sock
              qemu-img info 'nbd+unix:///?socket=/tmp/my-volume.sock'
            """)

    @Argument(help: "The id or name of the volume.")
    var volume: String

    @OptionGroup var location: DataOptions
    var data: String { location.path }

    @Option(help: "The path of the socket to create. Only its owner can connect.")
    var socket: String

    @Flag(help: "Refuse writes.")
    var readOnly = false

    @Option(
        help: ArgumentHelp("Serve an attachment that was made through the API, and leave it in place.", valueName: "id")
    )
    var attachment: String?

    @Flag(
        help: ArgumentHelp(
            "With --attachment: take the volume over only at the first read or write, or at SIGHUP.",
            discussion: "Prints \"active\" then. A live migration starts the destination's export this way."))
    var standby = false

    /// A hypervisor passes a guest's directory for the volume with its UEFI variables and TPM state.
    @Option(help: .hidden)
    var firmwareFiles: String?

    func validate() throws {
        if standby, attachment == nil { throw ValidationError("--standby needs --attachment.") }
    }

    func run() throws {
        let export = Export(
            directory: ClusterDirectory(data), socket: socket, isStandby: standby, firmwareDirectory: firmwareFiles,
            childArguments: ["volume", "export-request", "--data=\(data)"])
        var record = CommandAudit.begin(self)
        defer { try? record?.write(.failure) }
        try export.run(volume: volume, readOnly: readOnly, attachment: attachment) { attached in
            // An export can run for months, and the log must show it now.
            record?.note(AuditTarget(type: "volume", id: attached.id, name: attached.name, project: attached.project))
            try? record?.write(.success)
            record = nil
        }
    }
}

/// `ringfort volume export-request`, which an export starts while its node is down.
struct VolumeExportRequestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "export-request", abstract: "Serve one request of an export on standard input.",
        shouldDisplay: false)

    @OptionGroup var location: DataOptions

    func run() {
        let directory = ClusterDirectory(location.path)
        ExportListener.serveParent { request in
            if try MemberFile.openOrCreate(directory).isAgentOnly {
                return try HostCommand.ask(HostCalls.export, request, directory)
            }
            return try VolumeExports(
                database: VolumeCommand.database(in: directory), nodeID: MemberFile.openOrCreate(directory).node,
                hostName: MachineAddresses.machineName
            ).respond(to: request)
        }
    }
}
