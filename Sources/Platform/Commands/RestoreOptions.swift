import ArgumentParser
import Launch
import ServiceAPI

/// Where a snapshot or a backup is restored: in its own server, as a new one, or as a volume.
struct RestoreOptions: ParsableArguments {
    @Option(help: "Only this disk, such as vdb. Can be repeated.") var disk: [String] = []
    @Option(help: ArgumentHelp("Create a server with this name, and leave the old one as it is.", valueName: "name"))
    var newServer: String?
    @Option(help: "The new server's flavor. Defaults to the old one's.", completion: .names(.flavor)) var flavor:
        String?
    @Option(help: "A network for the new server, or none. Can be repeated. Defaults to the old one's.")
    var network: [String] = []
    @Option(
        help: ArgumentHelp(
            "The new server's MAC address. Defaults to the old one's, if that is free.", valueName: "address"))
    var mac: String?
    @Option(help: ArgumentHelp("Create a volume with this name from one --disk.", valueName: "name"))
    var newVolume: String?
    @Option(
        help: ArgumentHelp(
            "Give the new server a copy of this disk, such as vdb, or of all, although its volume still exists. "
                + "Can be repeated.", valueName: "disk"))
    var copyVolume: [String] = []
    @Option(
        help: ArgumentHelp(
            "The project of the new server or volume. Defaults to the old server's. For administrators.",
            valueName: "name"))
    var toProject: String?

    func validate() throws {
        guard newServer == nil || newVolume == nil && disk.isEmpty else {
            throw ValidationError("--new-server takes all disks, so it excludes --disk and --new-volume.")
        }
        guard newServer != nil || flavor == nil && network.isEmpty && mac == nil else {
            throw ValidationError("--flavor, --network and --mac need --new-server.")
        }
        guard newServer != nil || copyVolume.isEmpty else { throw ValidationError("--copy-volume needs --new-server.") }
        guard (newServer ?? newVolume) != nil || toProject == nil else {
            throw ValidationError("--to-project needs --new-server or --new-volume.")
        }
        guard newVolume == nil || disk.count == 1 else { throw ValidationError("--new-volume needs one --disk.") }
    }

    func restore(
        _ kind: RestorePointKind, _ name: String?, of server: String, in session: CloudSession,
        skipsDamage: Bool = false
    ) throws -> CommandResult {
        let client = RestorePointClient(session, kind)
        // A mistyped name must not roll back another project's server.
        let point = try client.find(name, of: server, orElsewhere: (newServer ?? newVolume) != nil)
        if let newServer {
            return try client.createServer(
                from: point, name: newServer, flavor: flavor, networks: network, macAddress: mac,
                copying: copyVolume, project: toProject)
        }
        if let newVolume {
            return try client.createVolume(
                from: point, disk: disk[0], name: newVolume, skipsDamage: skipsDamage, project: toProject)
        }
        return try client.rollBack(to: point, disks: disk)
    }
}
