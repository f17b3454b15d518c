import Daemon
import Logging
import Login
import Monitoring
import NIOCore
import Proxy
import StoreClient

/// What `ringfort doctor` says about buckets that refuse writes because of `ringfort bucket transfer`.
enum UnfinishedTransfers {
    static func findings(data: String) throws -> [Finding] {
        let logger = Logger(label: "doctor") { _ in SwiftLogNoOpLogHandler() }
        let proxy = try DetachedProxy(directory: ClusterDirectory(data), logger: logger)
        defer { proxy.close() }
        let entries = try? proxy.eventLoop.flatSubmit {
            proxy.loop.value.future { try await TransferJournal(proxy.loop.value).unfinished() }
        }.wait()
        guard let entries else { throw HealthCheck.Skipped(because: "too few replicas of their journal respond") }
        return entries.map { entry -> Finding in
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
