import Glibc
import Hypervisor
import NIOCore
package import PlatformKit
import Synchronization

extension LibvirtDriver {
    /// Longer than for a daemon, because the cure restarts a guest.
    private static let exportHangLimit = Duration.seconds(45)

    /// Kills the exports that hang. Their guests then count as crashed, and the agent starts them again.
    package var exportWatchdog: Chore {
        Chore("export-watchdog", everySeconds: 5) { [self] goesOn in
            let (records, known) = state.withLock { (Array($0.records.values), $0.exportWatches) }
            var watches: [pid_t: HangWatch] = [:]
            var silent: Set<String> = []
            for record in records where record.phase == .running {
                let files = directory(record.id)
                for disk in record.disks where goesOn() {
                    guard let process = files.export(disk).id, files.isExportSilent(disk) else { continue }
                    silent.insert(record.id)
                    // The watch begins at the first miss, since the probe before it may be long ago.
                    var watch = known[process] ?? HangWatch(limit: Self.exportHangLimit)
                    if known[process] == nil { _ = watch.isHung(process, responds: false) }
                    if watch.isHung(process, responds: false) {
                        DaemonRestarts.note("A disk's export of server \(record.id)", logger: logger)
                        files.export(disk).send(SIGKILL)
                    }
                    watches[process] = watch
                }
            }
            state.withLock { [watches, silent] state in
                state.exportWatches = watches
                state.guestsWithSilentExports = silent
            }
        }
    }

    func silentExportFindings() -> [Finding] {
        let guests = state.withLock { $0.guestsWithSilentExports }.sorted()
        guard !guests.isEmpty else { return [] }
        return [
            .problem(
                "export-hung", "A disk's export does not respond, for the servers " + Finding.list(guests),
                fix: "The node restarts such an export and its server. Check the machine's memory and load.")
        ]
    }
}

extension GuestDirectory {
    private static let greetingMilliseconds: Int32 = 2000

    /// Whether an export listens, but does not greet a new client. A greeting needs nothing from the store, so an export
    /// that only waits for the store is not silent. Nor is one that is starting or ending, which has no socket.
    fileprivate func isExportSilent(_ disk: GuestDisk) -> Bool {
        guard let folder = try? SocketDirectory(path),
            let address = try? SocketAddress(unixDomainSocketPath: folder.path(of: disk.socketName))
        else { return false }
        defer { withExtendedLifetime(folder) {} }
        let probe = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard probe >= 0 else { return false }
        defer { close(probe) }
        let failure = address.withSockAddr { connect(probe, $0, socklen_t($1)) == 0 ? 0 : errno }
        // Earlier probes can have filled the backlog.
        guard failure == 0 else { return failure == EAGAIN }
        var event = pollfd(fd: probe, events: Int16(POLLIN), revents: 0)
        guard poll(&event, 1, Self.greetingMilliseconds) != 0 else { return true }
        // The client's flags and NBD_OPT_ABORT. `qemu-nbd` logs an error for a client that just leaves.
        let goodbye: [UInt8] = [0, 0, 0, 1] + Array("IHAVEOPT".utf8) + [0, 0, 0, 2, 0, 0, 0, 0]
        _ = send(probe, goodbye, goodbye.count, Int32(MSG_NOSIGNAL))
        return false
    }
}
