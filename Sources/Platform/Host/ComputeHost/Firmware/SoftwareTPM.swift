import Daemon
import Glibc
import Hypervisor

/// The `swtpm` process of a guest. It runs as the guest's user, in a directory that exists only as long as it does.
struct SoftwareTPM {
    let guest: GuestDirectory

    /// These are relative to the guest's directory.
    static let folder = "tpm"
    static let socket = "\(folder)/socket"
    static let stateFiles = ["\(folder)/tpm-00.permall", "\(folder)/tpm2-00.permall"]

    private static let program = "/usr/bin/swtpm"
    private static let timeout = Duration.seconds(60)

    private var path: String { "\(guest.path)/\(Self.folder)" }
    private var process: DetachedProcess { DetachedProcess(base: "\(guest.privatePath)/swtpm") }

    static func requireInstalled() throws {
        // Newer versions of libvirt accept a TPM only if they find the tools too.
        for (file, name) in [(program, "swtpm"), ("/usr/bin/swtpm_setup", "swtpm-tools")] where !Files.hasContents(file)
        {
            throw HypervisorError.unsupported("The server needs a TPM, and its host does not have the package \(name).")
        }
    }

    /// Call it after the state has been restored, while the directory is still root's.
    func start(_ version: GuestOptions.TPM.Version, as user: uid_t) throws {
        try Files.makeDirectory(path, mode: 0o711)
        for name in Self.stateFiles + [Self.folder] where Files.exists("\(guest.path)/\(name)") {
            try guest.give(name, to: user)
        }
        let identity = ["setpriv", "--reuid=\(user)", "--regid=\(user)", "--clear-groups", "--no-new-privs"]
        // The paths are relative because the user may be unable to reach the directory from the root.
        let places = ["--tpmstate", "dir=.,mode=0600", "--ctrl", "type=unixio,path=socket,mode=0600"]
        try process.start(identity + [Self.program, "socket"] + places + (version == .two ? ["--tpm2"] : []), in: path)
        _ = waitUntil(Self.timeout) { !process.isRunning || Files.exists("\(guest.path)/\(Self.socket)") }
        guard process.isRunning else { throw HypervisorError.failed("The TPM does not start: \(process.lastLine)") }
    }

    func stop() throws { try process.stop(timeout: Self.timeout) }

    /// The guest's user could still change the directory, which `rm` copes with and `Files.remove` does not.
    func removeState() throws {
        guard Files.exists(path) else { return }
        let tool = try ChildProcess(["rm", "-rf", "--", path])
        _ = waitUntil(Self.timeout) { tool.wait(milliseconds: 1000) != nil }
        guard tool.wait(milliseconds: 0) == true else {
            throw HypervisorError.failed("The TPM's files could not be removed: \(tool.text)")
        }
    }
}
