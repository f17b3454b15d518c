import BlockStorage
import Daemon
import Glibc
import NetworkAgent

/// Applies the host options of one start, and decides whether a hypervisor that fails may end that start.
///
/// It may only if somebody has just typed new options. Options that are remembered or come from the environment belong
/// to a service, whose store has to keep serving.
struct HostStart: HostRole {
    let isHypervisor: Bool
    /// Whether the command line has changed the settings.
    private(set) var isNew = false
    private let options: HostOptions
    private let directory: ClusterDirectory
    private let hasCloud: Bool
    private var isSettled = true
    /// The settings file before this start; `nil` if there was none.
    private let formerFile: [UInt8]?
    /// Whether guests or bridges of an earlier start may exist.
    private let wasSetUp: Bool

    private static let fileName = "host.json"

    init(_ options: HostOptions, in directory: ClusterDirectory, hasCloud: Bool) throws {
        self.options = options
        self.directory = directory
        self.hasCloud = hasCloud
        let before = try HostSettings(directory)
        isHypervisor = options.hypervisor ?? before.isHypervisor
        formerFile = try AtomicFile.read(directory.file(Self.fileName), limit: 1 << 16)
        wasSetUp = ["ovn", "hypervisor"].contains { access(directory.file($0), F_OK) == 0 }
        do { try options.settle(in: directory, hasCloud: hasCloud) } catch {
            guard isHypervisor, !CommandEnvironment.isTyped(anyOf: HostOptions.self) else { throw error }
            isSettled = false
        }
        isNew = try HostSettings(directory) != before && CommandEnvironment.isTyped(anyOf: HostOptions.self)
        guard isNew, isHypervisor else { return }
        do {
            try NetworkAgent.checkRequirements()
            try HypervisorAssembly.checkRequirements()
        } catch {
            undo()
            throw error
        }
    }

    var runsServers: Bool { isHypervisor || HypervisorAssembly.isSimulated }

    static func validate(_ options: HostOptions) throws { try options.check() }

    static func joinOptions(in directory: ClusterDirectory) throws -> [String] {
        let host = try HostSettings(directory)
        // A network with an address differs from host to host.
        let networks = (host.physicalNetworks ?? "").split(separator: ",").filter { !$0.contains("/") }
        return networks.flatMap { ["--physical-network", String($0)] }
            + (host.virtType.map { ["--virt-type", $0] } ?? [])
    }

    /// The services alone write to OVN, and work on volumes that are files.
    var canRunAgentsOnly: Bool {
        runsServers && (try? settings())?.siteDatabases == nil && !HostAssembly.runsOVN(directory)
            && !BlockStorageService.hasFiles(in: CloudFiles.directory(directory))
    }

    func hostName() throws -> String { try settings().name }

    func takeGuestLinksDown() throws { try HostCommand.hostSwitch(of: directory).takeGuestLinksDown() }

    func openAgents(_ attempt: CloudAttempt, parts: Parts) throws -> any HostAgents {
        try AgentOnlyAssembly(
            member: attempt.member, proxy: attempt.proxy, places: attempt.places, port: attempt.options.port,
            hostStart: self, password: attempt.password, health: attempt.health, group: attempt.group,
            logger: attempt.logger, parts: parts)
    }

    /// The same for services that open after the node has reported that it is ready.
    var unattended: HostStart {
        var start = self
        start.isNew = false
        return start
    }

    /// The settings. Throws as long as the options cannot be applied.
    func settle() throws -> HostSettings {
        if !isSettled { try options.settle(in: directory, hasCloud: hasCloud) }
        return try settings()
    }

    /// The remembered settings. The services keep the host's name, so that is right even before the options apply.
    func settings() throws -> HostSettings {
        var settings = try HostSettings(directory)
        settings.hostName = options.hostName ?? settings.hostName
        return settings
    }

    /// After a start that has failed: forgets the new options, and removes what a first attempt has set up.
    ///
    /// The caller reports the error that led here, so further ones are dropped; `ringfort host clean` shows them.
    func undo() {
        guard isNew else { return }
        if !wasSetUp, access(directory.file("ovn"), F_OK) == 0 {
            _ = try? HypervisorAssembly.clean(directory)
            try? HostCommand.hostSwitch(of: directory).clean()
        }
        let path = directory.file(Self.fileName)
        if let formerFile { try? AtomicFile.write(formerFile, to: path, mode: 0o600) } else { unlink(path) }
    }
}
