import Access
import HTTPServer
import NIOCore
import Ring
import StorageWire
import Synchronization

/// The series of single buckets. They come and go with the buckets, so they are not in the registry.
package final class BucketMetrics: Sendable {
    private struct Bucket {
        var account: [UInt8] = []
        var name: [UInt8] = []
        var reads: UInt64 = 0, writes: UInt64 = 0, clientErrors: UInt64 = 0, serverErrors: UInt64 = 0
        var receivedBytes: UInt64 = 0, sentBytes: UInt64 = 0
        var bytes: UInt64?, objects: UInt64?
        var used = NIODeadline.distantPast
        var measured = NIODeadline.distantPast
    }

    private let buckets = Mutex<[PathHash: Bucket]>([:])

    /// Stands for all buckets that have no room. Its labels are empty.
    private static let overflow = PathHash(high: 0, low: 0)
    /// In a full table, a bucket without requests gives up its place after this time.
    private static let idleTime = TimeAmount.hours(1)
    private static let usageLifetime = TimeAmount.minutes(1)
    private static let maxReadsPerRefresh = 20

    private static let families: [(name: String, help: String, value: @Sendable (Bucket) -> UInt64?)] = [
        ("reads_total", "GET and HEAD requests", { $0.reads }),
        ("writes_total", "Requests with other methods", { $0.writes }),
        ("client_errors_total", "Responses with a status of 4xx", { $0.clientErrors }),
        ("server_errors_total", "Responses with a status of 5xx", { $0.serverErrors }),
        ("received_bytes_total", "Bytes of request bodies", { $0.receivedBytes }),
        ("sent_bytes_total", "Bytes of response bodies", { $0.sentBytes }),
        ("bytes", "Size of the bucket, with old versions and uploads, without snapshots", { $0.bytes }),
        ("objects", "Number of the bucket's objects", { $0.objects }),
    ]

    /// Only a bucket that exists gets series, so made-up names take no room.
    func count(_ request: ProxyRequest, status: UInt16, sentBytes: UInt64, capacity: Int) {
        guard let account = request.endpoint.account, let name = request.endpoint.container,
            request.head.method != .options
        else { return }
        let hash = request.loop.hash(account: account, container: name)
        let exists = request.bucket != nil || status < 300 && request.grant?.isUnconditional == true
        let isRead = request.isRead
        let (receivedBytes, began) = (request.exchange.receivedBytes, request.began)
        buckets.withLock { buckets in
            let known = buckets[hash]
            guard known != nil || exists else { return }
            let hasRoom = known != nil || Self.named(in: buckets) < capacity
            var bucket = known ?? (hasRoom ? Bucket(account: account, name: name) : buckets[Self.overflow] ?? Bucket())
            if isRead { bucket.reads += 1 } else { bucket.writes += 1 }
            if status >= 500 { bucket.serverErrors += 1 } else if status >= 400 { bucket.clientErrors += 1 }
            bucket.receivedBytes &+= receivedBytes
            bucket.sentBytes &+= sentBytes
            bucket.used = began
            buckets[hasRoom ? hash : Self.overflow] = bucket
        }
    }

    /// Reads the sizes that are oldest, and drops deleted and idle buckets. Call it once a second.
    package func refresh(_ loop: ProxyLoop) {
        for bucket in takeDue(capacity: loop.settings?.measuredBuckets ?? 0, now: loop.eventLoop.now) {
            let target = TableTarget(cluster: loop.cluster, account: bucket.account, container: bucket.name)
            loop.spawn { [self] in
                guard let state = try? await loop.replicas.read(target) else { return }
                buckets.withLock { buckets in
                    if !state.isLive { buckets[target.hash] = nil }
                    buckets[target.hash]?.bytes = UInt64(clamping: state.bytes)
                    buckets[target.hash]?.objects = UInt64(clamping: state.count)
                }
            }
        }
    }

    private func takeDue(capacity: Int, now: NIODeadline) -> [Bucket] {
        buckets.withLock { buckets in
            if capacity == 0 || Self.named(in: buckets) > capacity { buckets = [:] }
            if Self.named(in: buckets) == capacity {
                for (hash, _) in buckets.filter({ $0.value.used + Self.idleTime < now }) { buckets[hash] = nil }
            }
            let stale = buckets.filter { $0.key != Self.overflow && $0.value.measured + Self.usageLifetime < now }
            let due = stale.sorted { $0.value.measured < $1.value.measured }.prefix(Self.maxReadsPerRefresh)
            for (hash, _) in due { buckets[hash]?.measured = now }
            return due.map(\.value)
        }
    }

    private static func named(in buckets: [PathHash: Bucket]) -> Int {
        buckets.count - (buckets[overflow] == nil ? 0 : 1)
    }

    /// In Prometheus's text format.
    package func render() -> [UInt8] {
        let all = buckets.withLock { Array($0.values) }.map {
            (labels: "{account=\"\(Self.label($0.account))\",bucket=\"\(Self.label($0.name))\"}", bucket: $0)
        }
        var text = ""
        for family in Self.families where !all.isEmpty {
            let name = "ringfort_bucket_" + family.name
            text += "# HELP \(name) \(family.help)\n# TYPE \(name) \(name.hasSuffix("_total") ? "counter" : "gauge")\n"
            for (labels, bucket) in all {
                if let value = family.value(bucket) { text += "\(name)\(labels) \(value)\n" }
            }
        }
        return Array(text.utf8)
    }

    /// A Swift container's name can have quotes and line breaks.
    private static func label(_ name: [UInt8]) -> String {
        String(decoding: PercentEncoding.encoded(name), as: UTF8.self)
    }
}
