import Daemon
import Logging
import Login
import Monitoring
import NIOCore
import Proxy
import StoreClient

/// What `ringfort doctor` says about buckets that refuse writes because of `ringfort bucket transfer`.
enum UnfinishedTransfers {
    /// Other checks report replicas that do not respond.
    static func findings(data: String) -> [Finding] {
        let logger = Logger(label: "doctor") { _ in SwiftLogNoOpLogHandler() }
        guard let proxy = try? DetachedProxy(directory: ClusterDirectory(data), logger: logger) else { return [] }
        defer { proxy.close() }
        let entries = try? proxy.eventLoop.flatSubmit {
            proxy.loop.value.future { try await TransferJournal(proxy.loop.value).unfinished() }
        }.wait()
        return (entries ?? []).map { entry -> Finding in
            let name = String(decoding: entry.from + [UInt8(ascii: "/")] + entry.bucket, as: UTF8.self).printable
            let owner = String(decoding: entry.to, as: UTF8.self).printable
            let command = "ringfort bucket transfer \(Quoting.shell(name)) --to \(Quoting.shell(owner))"
            return Finding.problem(
                "transfer-unfinished", "\(name) refuses writes, because its transfer to \(owner) is not finished.",
                fix: "Unless it is still running, run `\(command)`, or end it with --cancel."
            ).about([name])
        }
    }
}
