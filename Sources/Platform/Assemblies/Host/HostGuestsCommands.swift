import ArgumentParser
import ComputeHost
import Daemon
import Glibc
import PlatformKit

/// `ringfort host stop-guests`
struct HostStopGuestsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "stop-guests",
        abstract: "Shut this host's guests down, all at once, before the host goes down.",
        discussion: """
            The package runs this when the machine powers off or reboots. Leave the node running meanwhile, so that \
            the guests can write to their disks. Their servers keep their status, and start again when the host has \
            booted, or after `ringfort host start-guests`.
            """)

    @OptionGroup var location: DataOptions

    @Option(help: ArgumentHelp("How long guests get before their power is cut.", valueName: "seconds"))
    var timeout = 120

    @Flag(help: "Stop nothing and fail if a server is suspended here. `host clean` would discard its memory.")
    var unlessSuspended = false

    func validate() throws {
        guard (0...3600).contains(timeout) else { throw ValidationError("--timeout is from 0 to 3600 seconds") }
    }

    func run() throws {
        guard getuid() == 0 else { throw CommandError("this command needs root") }
        let shutdown = try HypervisorAssembly.shutdown(of: ClusterDirectory(location.path))
        let suspended = unlessSuspended ? try shutdown.suspendedGuests() : []
        guard suspended.isEmpty else {
            throw CommandError("resume or delete the suspended servers first: \(suspended.joined(separator: ", "))")
        }
        let result = try shutdown.stopGuests(timeout: .seconds(timeout))
        for server in result.forced { print("Server \(server) did not shut down in time. Its power was cut.") }
        print("Stopped \(result.count) guest\(result.count == 1 ? "" : "s").")
    }
}

/// `ringfort host start-guests`
struct HostStartGuestsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start-guests", abstract: "Let the node start the guests that `host stop-guests` has stopped.")

    @OptionGroup var location: DataOptions

    func run() throws {
        guard getuid() == 0 else { throw CommandError("this command needs root") }
        try HypervisorAssembly.shutdown(of: ClusterDirectory(location.path)).cancel()
    }
}

/// `ringfort host remove-guest`
struct HostRemoveGuestCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "remove-guest",
        abstract: "Cut the power of a guest that has no server, and remove it from this host.",
        discussion: """
            Such a guest has outlived the rows of its server, and `ringfort doctor` lists it. Its disks stay in the \
            store. The node must be running.
            """)

    /// The agent looks at every guest within 30 seconds.
    private static let timeout = Duration.seconds(40)

    @OptionGroup var location: DataOptions
    @Argument(help: "The id of the guest.") var id: String

    func validate() throws {
        guard UUIDText.isOne(id) else { throw ValidationError("the id of a guest is a UUID") }
    }

    func run() throws {
        let directory = ClusterDirectory(location.path)
        _ = try NodeFile.read(from: directory)
        let request = Self.file(for: id.lowercased(), in: directory)
        try AtomicFile.write([], to: request, mode: 0o600)
        Terminal.say("Waiting up to \(Self.timeout.components.seconds) seconds for the node")
        let deadline = ContinuousClock.now + Self.timeout
        while access(request, F_OK) == 0, ContinuousClock.now < deadline { usleep(200_000) }
        guard unlink(request) != 0 else {
            throw CommandError(
                "this host has no guest \(id) without a server. To delete a server: `openstack server delete`")
        }
        print("The node is removing the guest \(id).")
    }

    /// Whether the command is waiting for this guest's removal. The request of one that was interrupted expires.
    static func takeRequest(for id: String, in directory: ClusterDirectory) -> Bool {
        let request = file(for: id, in: directory)
        var status = stat()
        guard stat(request, &status) == 0, unlink(request) == 0 else { return false }
        return WallClock.system.seconds - Int64(status.st_mtim.tv_sec) <= timeout.components.seconds
    }

    private static func file(for id: String, in directory: ClusterDirectory) -> String {
        directory.file("remove-guest-\(id)")
    }
}
