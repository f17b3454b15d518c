import Daemon
package import JSON
import PlatformKit
import Synchronization

/// The last hour of this node's object traffic and disk space, from readings of its metrics.
package final class TrafficHistory: Sendable {
    /// Seconds between two readings.
    package static let interval: UInt64 = 10
    private static let maxSamples = 360

    private struct Reading {
        let nanoseconds = MonotonicClock.system.nanoseconds
        var totals: [String: Double] = [:]
    }

    private let state = Mutex<(last: Reading?, samples: [JSONValue])>((nil, []))

    package init() {}

    package var json: JSONValue {
        ["interval": .integer(Int(Self.interval)), "samples": .array(state.withLock { $0.samples })]
    }

    /// `metrics` is in Prometheus' text format.
    package func add(metrics: [UInt8]) {
        var reading = Reading()
        let prefixLength = "ringfort_".utf8.count
        let wanted = ["http_", "device_total_bytes", "device_free_bytes"].map { Array($0.utf8) }
        for bytes in metrics.split(separator: UInt8(ascii: "\n")) {
            let rest = bytes.dropFirst(prefixLength)
            guard bytes.first != UInt8(ascii: "#"), wanted.contains(where: { rest.starts(with: $0) }) else { continue }
            let line = String(decoding: rest, as: UTF8.self)
            let name = String(line.prefix { $0 != "{" && $0 != " " })
            guard !name.hasSuffix("bucket"), let value = line.split(separator: " ").last.flatMap({ Double($0) }) else {
                continue
            }
            reading.totals[name, default: 0] += value
            if line.contains("\"5xx\"") { reading.totals["http_errors", default: 0] += value }
        }
        state.withLock { state in
            if let last = state.last {
                state.samples = state.samples.suffix(Self.maxSamples - 1) + [Self.sample(from: last, to: reading)]
            }
            state.last = reading
        }
    }

    private static func sample(from old: Reading, to new: Reading) -> JSONValue {
        let seconds = max(Double(new.nanoseconds - old.nanoseconds) / 1e9, 0.001)
        func change(_ name: String) -> Double {
            new.totals["http_" + name, default: 0] - old.totals["http_" + name, default: 0]
        }
        func rate(_ name: String) -> JSONValue { .number(change(name) / seconds) }
        let latency = change("request_seconds_sum") / max(change("request_seconds_count"), 1)
        // A share, because devices on one file system each report all of it.
        let size = new.totals["device_total_bytes", default: 0]
        let used = size - new.totals["device_free_bytes", default: 0]
        return [
            "requests": rate("requests_total"), "errors": rate("errors"),
            "received_bytes": rate("received_bytes_total"),
            "sent_bytes": rate("sent_bytes_total"), "mean_milliseconds": .number(latency * 1000),
            "disk_percent": size > 0 ? .number(100 * used / size) : .null,
        ]
    }
}
