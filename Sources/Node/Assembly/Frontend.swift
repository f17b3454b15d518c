package import Access
package import Daemon
package import HTTPServer
package import LocalNode
import Logging
import NIOCore

/// What the listeners of a node share: trusted proxies, the access log and request metrics.
package struct Frontend: Sendable {
    package let settings: FrontendSettings
    package let recorder: RequestRecorder
    /// `nil` in a process without a cluster map.
    package let audit: (any AuditSink)?
    private let logger: Logger

    package init(_ settings: FrontendSettings, audit: (any AuditSink)? = nil, process: ServerProcess) throws {
        self.audit = audit
        self.settings = settings
        logger = process.logger
        let accessLog: AccessLogFile?
        do {
            accessLog = try settings.accessLog.map { try Self.openAccessLog($0, process) }
        } catch { throw CommandError("cannot open the access log: \(error). Change --access-log, or set it to none") }
        recorder = try RequestRecorder(registry: process.registry, accessLog: accessLog, logger: process.logger)
        try process.registry.counter("ringfort_log_dropped_lines_total", "Log lines dropped because of a slow disk") {
            [log = process.log] in Double(log.dropped + (accessLog?.dropped ?? 0))
        }
    }

    private static func openAccessLog(_ path: String, _ process: ServerProcess) throws -> AccessLogFile {
        do { return try process.log.accessLog(path: path == FrontendSettings.standardError ? nil : path) } catch {
            guard error.isLackOfSpace else { throw error }
            process.logger.error(
                "The access log's disk is full or read-only; logging requests here until the next start",
                metadata: ["error": "\(error)"])
            return try process.log.accessLog(path: nil)
        }
    }

    /// The configuration of a listener for clients.
    package var httpConfiguration: HTTPConfiguration {
        var configuration = HTTPConfiguration()
        // The clock that dates objects. `time` lags behind it by up to a tick of the kernel.
        configuration.wallClock = { Int(WallClock.system.seconds) }
        let networks = settings.trustedProxies.compactMap { AddressRange($0) }
        if !networks.isEmpty {
            configuration.isTrustedProxy = { address in networks.contains { $0.contains(address) } }
        }
        let trustsAnyScheme = settings.leftOpen.contains(.forwardedScheme)
        configuration.trustsScheme = { address in
            networks.isEmpty
                ? trustsAnyScheme || AddressRange.isLoopback(address) : networks.contains { $0.contains(address) }
        }
        return configuration
    }

    /// Whether a request carries the token for `/metrics`, or needs none.
    func mayReadMetrics(_ head: RequestHead, _ exchange: HTTPExchange) -> Bool {
        guard let expected = settings.metricsTokenDigest else {
            return settings.hasPublicMetrics || settings.leftOpen.contains(.metrics) || Self.isLocal(head, exchange)
        }
        let words = head.string(.authorization)?.split(separator: " ") ?? []
        // Comparing digests tells nothing about the token through timing.
        return words.count == 2 && words[0].lowercased() == "bearer"
            && FrontendSettings.digest(of: Array(words[1].utf8)) == expected
    }

    /// A reverse proxy on this machine is not: it names its client, or at least passes on their `Host`.
    private static func isLocal(_ head: RequestHead, _ exchange: HTTPExchange) -> Bool {
        let authority = head.host.map { String(decoding: $0, as: UTF8.self) } ?? "localhost"
        let host =
            authority.hasPrefix("[") ? authority.dropFirst().prefix { $0 != "]" } : authority.prefix { $0 != ":" }
        return [exchange.remoteAddress?.ipAddress ?? "", String(host)].allSatisfy(AddressRange.isLoopback)
            && !head.contains(prefix: "x-forwarded-") && head.first("forwarded") == nil
    }

    /// Reopens the access log after it has been rotated.
    package func reopenAccessLog() {
        do { try recorder.accessLog?.reopen() } catch {
            logger.error("Failed to reopen the access log; keeping the old file", metadata: ["error": "\(error)"])
        }
    }
}
