import Cryptography
import Daemon
import Glibc
import HAProxy

/// The HAProxy of one load balancer, known by its directory. It outlives the node.
struct HAProxyProcess {
    let directory: String

    /// Replaced processes that are still finishing their connections. Beyond this the oldest is ended.
    private static let maxDraining = 50
    private static let maxResponseBytes = 16 << 20

    static var isInstalled: Bool { Command.isInstalled("haproxy") && getpwnam(HAProxyConfiguration.user) != nil }

    /// The process that accepts connections.
    var current: pid_t? { processes(in: "pid").first }

    /// All that are running, oldest first.
    var all: [pid_t] { processes(in: "draining") + processes(in: "pid") }

    /// Starts a process with this plan, unless one has it. The one before finishes its connections, and keeps running if
    /// the new one cannot start. Returns whether it has started one.
    func run(_ plan: BalancerPlan, in network: BalancerNetwork, beforeReplacing: () -> Void) throws -> Bool {
        let files = HAProxyConfiguration(plan, directory: directory).files
        let contents = files.sorted { $0.key < $1.key }.flatMap { Array("\($0.key)\n\($0.value)\n".utf8) }
        let digest = KeyedDigest.sha256.code(of: contents, key: [0])
        let previous = current
        if previous != nil, try AtomicFile.read(path("digest"), limit: 64) == digest { return false }
        // HAProxy reads them only while it starts.
        let temporary = files.keys.filter {
            ![HAProxyConfiguration.mainFile, HAProxyConfiguration.checkScript].contains($0)
        }
        defer { for name in temporary { unlink(path(name)) } }
        for (name, text) in files {
            try AtomicFile.write(text.utf8, to: path(name), mode: 0o600)
            if name == HAProxyConfiguration.checkScript { chmod(path(name), 0o644) }
        }
        let state = previous == nil ? nil : try? ask("show servers state")
        try AtomicFile.write((state ?? "1\n").utf8, to: path(HAProxyConfiguration.stateFile), mode: 0o600)
        let command = ["haproxy", "-C", directory, "-f", path(HAProxyConfiguration.mainFile)]
        try network.run(command + ["-c"])
        let running = all
        for process in running.dropLast(Self.maxDraining) { kill(process, SIGTERM) }
        try AtomicFile.write(running.map { "\($0)\n" }.joined().utf8, to: path("draining"))
        let takeover = previous.map { ["-x", path(HAProxyConfiguration.controlSocket), "-sf", "\($0)"] } ?? []
        beforeReplacing()
        try network.run(command + HAProxyConfiguration.limits + ["-D", "-q", "-p", path("pid.new")] + takeover)
        try FileError.check("rename", path("pid.new")) { rename(path("pid.new"), path("pid")) }
        try AtomicFile.write(digest, to: path("digest"), mode: 0o600)
        return true
    }

    func makeDirectory() {
        mkdir(directory, 0o700)
        // The script of a ping monitor is read without privileges.
        chmod(directory, 0o711)
        mkdir(path(HAProxyConfiguration.rootDirectory), 0o500)
    }

    /// Ends all processes with their connections, and removes the directory.
    func remove() {
        for process in all + processes(in: "pid.new") { kill(process, SIGKILL) }
        for name in (try? DirectoryListing.names(in: directory)) ?? [] { Glibc.remove(path(name)) }
        rmdir(directory)
    }

    /// Sends a command to the control socket.
    func ask(_ command: String) throws -> String {
        let name = path(HAProxyConfiguration.controlSocket)
        let socket = try Descriptor(connectedTo: name, timeoutSeconds: 2)
        socket.sendAtOnce(Array(command.utf8) + [10])
        var response: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 16 << 10)
        while response.count < Self.maxResponseBytes {
            let count = try FileError.check("read", name) { Int32(read(socket.number, &buffer, buffer.count)) }
            guard count > 0 else { break }
            response += buffer.prefix(Int(count))
        }
        return String(decoding: response, as: UTF8.self)
    }

    private func path(_ name: String) -> String { "\(directory)/\(name)" }

    /// Those in a file that still run. Their arguments name the directory, so a reused process id is not mistaken for one.
    private func processes(in file: String) -> [pid_t] {
        let text = String(decoding: (try? AtomicFile.read(path(file), limit: 4096)) ?? [], as: UTF8.self)
        return text.split(separator: "\n").compactMap { pid_t($0) }.filter { process in
            let arguments = (try? AtomicFile.read("/proc/\(process)/cmdline", limit: 4096)) ?? []
            return arguments.split(separator: 0).contains(Array(path(HAProxyConfiguration.mainFile).utf8)[...])
        }
    }
}
