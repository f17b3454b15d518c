import Daemon
import Glibc
import LocalNode
import NBD
import Synchronization

/// Serves a volume of the `file` driver with `qemu-nbd`, until a signal comes or the attachment is deleted.
struct FileExport {
    let file: String
    let socket: String
    let isReadOnly: Bool
    let limits: [DeviceLimit]
    let isAttached: () -> Bool

    private static let pollMilliseconds: Int32 = 200
    /// An export that is being replaced holds the file's lock until it has noticed.
    private static let maxStartAttempts = 25

    private final class Flag: Sendable { let isSet = Atomic(false) }

    func run(onReady: () throws -> Void) throws {
        guard ChildProcess.isInstalled("qemu-nbd") else {
            throw CommandError("qemu-nbd is not installed (Debian: qemu-utils).")
        }
        let stop = Flag()
        let signals = try SignalWaiter { request in
            if request != .reload { stop.isSet.store(true, ordering: .relaxed) }
        }
        defer { signals.stop() }
        let child = try start()
        defer {
            unlink(socket)
            dropCachedPages()
        }
        try onReady()
        var wasDetached = false
        while !stop.isSet.load(ordering: .relaxed), !wasDetached {
            guard child.wait(milliseconds: Self.pollMilliseconds) == nil else {
                throw CommandError("qemu-nbd has ended: \(child.text)")
            }
            wasDetached = !isAttached()
        }
        child.terminate()
        while child.wait(milliseconds: Self.pollMilliseconds) == nil {}
        if wasDetached { throw CommandError("The volume was detached, or another export took it over.") }
    }

    private func start() throws -> ChildProcess {
        // qemu-nbd wants an absolute path for its socket, and writes its process id once it is serving.
        let (socket, file) = (try Self.absolute(socket), try Self.absolute(file))
        let marker = "\(file).\(getpid())"
        let mask = umask(0o177)
        defer {
            umask(mask)
            unlink(marker)
        }
        var output = ""
        for _ in 0..<Self.maxStartAttempts {
            dropCachedPages()
            let child = try ChildProcess(
                [
                    "qemu-nbd", "--persistent", "--shared=16", "--discard=unmap",
                    "--pid-file=\(marker)",
                ]
                    + (isReadOnly ? ["--read-only"] : []) + ["--socket=\(socket)"] + arguments(opening: file))
            while child.wait(milliseconds: 20) == nil {
                if access(marker, F_OK) == 0 { return child }
            }
            output = child.text
            unlink(socket)
            usleep(UInt32(Self.pollMilliseconds) * 1000)
        }
        throw CommandError("qemu-nbd could not serve the volume: \(output)")
    }

    /// After a failed sync, `qemu-nbd` fails all further flushes. But the next process would find the lost writes in the
    /// page cache, marked as clean, and its flushes would succeed without storing them.
    private func dropCachedPages() {
        let descriptor = open(file, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        // Only clean pages are dropped, and a sync leaves no others even if it fails.
        fdatasync(descriptor)
        posix_fadvise(descriptor, 0, 0, POSIX_FADV_DONTNEED)
    }

    /// Each limit is a filter of its own, because one throttle group cannot limit both reads and the total.
    private func arguments(opening file: String) -> [String] {
        guard !limits.isEmpty else { return ["--format=qcow2", file] }
        var groups: [String] = []
        var options = ""
        var prefix = ""
        for (number, limit) in limits.enumerated() {
            groups.append("--object=throttle-group,id=limit\(number),\(limit.qemuOptions)")
            options += "\(prefix)driver=throttle,\(prefix)throttle-group=limit\(number),"
            prefix += "file."
        }
        options += "\(prefix)driver=qcow2,\(prefix)file.filename=\(file.replacing(",", with: ",,"))"
        return groups + ["--image-opts", options]
    }

    private static func absolute(_ path: String) throws -> String {
        guard !path.hasPrefix("/") else { return path }
        guard let directory = getcwd(nil, 0) else { throw FileError(operation: "resolve", path: path, code: errno) }
        defer { free(directory) }
        return "\(String(cString: directory))/\(path)"
    }
}
