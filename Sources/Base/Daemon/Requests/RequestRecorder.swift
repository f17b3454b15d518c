package import Logging
import Synchronization

/// Records finished API requests: metrics by operation, the access log, and failed sign-ins.
package final class RequestRecorder: Sendable {
    /// `nil` when there is no access log.
    package let accessLog: AccessLogFile?
    private let registry: MetricsRegistry
    private let logger: Logger
    private let clock: MonotonicClock
    private let operations = Mutex<[[String]: OperationMetrics]>([:])
    private let failures: [String: Counter]
    private let window = Mutex(FailureWindow())

    /// Operations with their own series. Any further ones are counted as `Other`.
    static let maxOperations = 600
    /// Failed sign-ins that are logged per second. The rest are only counted.
    static let maxFailuresPerSecond = 20

    private struct FailureWindow {
        var second: UInt64 = 0
        var logged = 0
        var suppressed = 0
    }

    /// Registers the counters of failed sign-ins, so that they are exported from zero.
    package init(
        registry: MetricsRegistry, accessLog: AccessLogFile?, logger: Logger, clock: MonotonicClock = .system
    ) throws(MetricsError) {
        self.registry = registry
        self.accessLog = accessLog
        self.logger = logger
        self.clock = clock
        var failures: [String: Counter] = [:]
        for api in ["swift", "s3", "iam", "identity"] {
            failures[api] = try registry.counter(
                "ringfort_auth_failures_total", "Requests with a wrong password, key or signature",
                labels: [("api", api)])
        }
        self.failures = failures
    }

    /// Returns the series of an operation, registering them on first use. Callers on a hot path keep the result.
    ///
    /// - Parameter operation: a name or a route template from a fixed set, never a client's text.
    package func metrics(api: String, operation: String) -> OperationMetrics {
        operations.withLock { operations in
            if let known = operations[[api, operation]] { return known }
            let name = operations.count < Self.maxOperations ? operation : "Other"
            let metrics = operations[[api, name]] ?? OperationMetrics(api: api, operation: name, registry: registry)
            operations[[api, name]] = metrics
            return metrics
        }
    }

    /// Counts and logs a request whose credentials were wrong.
    ///
    /// - Parameter user: only a user or access key that exists. An unknown name may be a mistyped password.
    package func signInFailed(api: String, client: String?, user: String?, reason: String, requestID: String) {
        failures[api]?.add()
        let second = clock.nanoseconds / 1_000_000_000
        let suppressed: Int? = window.withLock { window in
            if window.second != second { (window.second, window.logged) = (second, 0) }
            guard window.logged < Self.maxFailuresPerSecond else {
                window.suppressed += 1
                return nil
            }
            window.logged += 1
            defer { window.suppressed = 0 }
            return window.suppressed
        }
        guard let suppressed else { return }
        var fields: Logger.Metadata = [
            "api": "\(api)", "client": "\(client ?? "-")", "user": "\(user ?? "-")", "reason": "\(reason)",
            "request_id": "\(requestID)",
        ]
        if suppressed > 0 { fields["suppressed"] = "\(suppressed)" }
        logger.notice("Authentication failed", metadata: fields)
    }
}

/// The series of one operation of one API.
package final class OperationMetrics: Sendable {
    package let api: String
    package let operation: String
    /// For 2xx to 5xx. A series is `nil` when the registry is full.
    private let requests: [Counter?]
    private let durations: Histogram?
    private let received: Counter?
    private let sent: Counter?

    init(api: String, operation: String, registry: MetricsRegistry) {
        self.api = api
        self.operation = operation
        let labels = [("api", api), ("operation", operation)]
        requests = (2...5).map { status in
            try? registry.counter(
                "ringfort_api_requests_total", "Requests by API, operation and status class",
                labels: labels + [("status", "\(status)xx")])
        }
        durations = try? registry.histogram(
            "ringfort_api_request_seconds", "Request duration by API and operation", labels: labels)
        received = try? registry.counter(
            "ringfort_api_received_bytes_total", "Request body bytes by API and operation", labels: labels)
        sent = try? registry.counter(
            "ringfort_api_sent_bytes_total", "Response body bytes by API and operation", labels: labels)
    }

    /// Counts one finished request.
    package func record(status: UInt16, nanoseconds: UInt64, receivedBytes: UInt64, sentBytes: UInt64) {
        requests[min(max(Int(status) / 100, 2), 5) - 2]?.add()
        durations?.observe(nanoseconds)
        if receivedBytes > 0 { received?.add(receivedBytes) }
        if sentBytes > 0 { sent?.add(sentBytes) }
    }
}
