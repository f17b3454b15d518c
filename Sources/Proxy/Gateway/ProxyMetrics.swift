package import Daemon
package import HTTPServer

/// What the proxy counts.
package final class ProxyMetrics: Sendable {
    private let requests: [Counter]
    private let durations: [Histogram]
    package let bytesIn: Counter
    package let bytesOut: Counter
    package let accounts = AccountTally()
    package let buckets = BucketMetrics()
    let delayedByLimit, refusedByLimit: Counter
    package let recorder: RequestRecorder
    private let operations = PerLoop<[RequestOperation: OperationMetrics]> { [:] }

    private static let methods: [(HTTPMethod?, String)] = [
        (.get, "GET"), (.head, "HEAD"), (.put, "PUT"), (.post, "POST"), (.delete, "DELETE"), (.copy, "COPY"),
        (.options, "OPTIONS"), (nil, "other"),
    ]
    private static let classes = 6

    package init(registry: MetricsRegistry, recorder: RequestRecorder) throws(MetricsError) {
        self.recorder = recorder
        var requests: [Counter] = []
        var durations: [Histogram] = []
        for (_, method) in Self.methods {
            for status in 0..<Self.classes {
                requests.append(
                    try registry.counter(
                        "ringfort_http_requests_total", "Requests by method and class of status",
                        labels: [("method", method), ("status", "\(status)xx")]))
            }
            durations.append(
                try registry.histogram(
                    "ringfort_http_request_seconds", "Time from receiving the request headers to the end of the response",
                    labels: [("method", method)]))
        }
        self.requests = requests
        self.durations = durations
        delayedByLimit = try registry.counter("ringfort_limit_delayed_total", "Requests that have waited for a limit")
        refusedByLimit = try registry.counter("ringfort_limit_refused_total", "Requests that a limit has refused")
        bytesIn = try registry.counter(
            "ringfort_http_received_bytes_total", "Bytes of request bodies", labels: [])
        bytesOut = try registry.counter(
            "ringfort_http_sent_bytes_total", "Bytes of object bodies sent", labels: [])
    }

    /// Returns the series of an operation. Its name is only built the first time on each event loop.
    package func metrics(of operation: RequestOperation) -> OperationMetrics {
        operations.withValue { operations in
            if let known = operations[operation] { return known }
            let metrics = recorder.metrics(api: operation.api, operation: operation.name)
            operations[operation] = metrics
            return metrics
        }
    }

    package func answered(_ method: HTTPMethod, status: UInt16, nanoseconds: UInt64) {
        let place = Self.methods.firstIndex { $0.0 == method } ?? Self.methods.count - 1
        requests[place * Self.classes + min(Int(status) / 100, Self.classes - 1)].add()
        durations[place].observe(nanoseconds)
    }
}
