import DeviceLog
import ErasureCoding
import Proxy
import Ring
import StorageWire

extension BucketSimulation {
    /// Waits until all conversions have ended. Without faults, the first bucket then has no large body elsewhere.
    func awaitConversions() throws {
        guard cluster.historiesLost == nil, cluster.settingsLost == nil else { return }
        let converted = cluster.calls.filter { if case .convert = $0.action { true } else { false } }
        for bucket in Set(converted.map(\.bucket)).sorted() {
            try cluster.retry {
                let state = try cluster.perform(on: bucket) { try await $0.replicas.read($1) }
                guard state.isLive, let head = state.head else { return nil }
                if let progress = ConversionProgress(of: head) {
                    return "the conversion of \(bucket) is at \(progress)"
                }
                guard cluster.faults == 0, bucket == BucketCall.modelledBucket else { return nil }
                let strays = try cluster.serving.flatMap(\.order).flatMap { try Self.strays(of: head, on: $0.log) }
                return strays.isEmpty ? nil : "after the conversion, other policies have the bodies of \(strays)"
            }
        }
    }

    private static func strays(of bucket: TableHead, on log: DeviceLog) throws -> [String] {
        try log.contents(of: 0).compactMap { hash, _ in
            guard case .live(let stored) = try log.object(ObjectKey(policy: 0, hash: hash), mayBlock: true),
                let head = try? ObjectHead(decoding: stored.metadata), head.container == bucket.container,
                head.size > 4 << 10, stored.bodyLength > 0,
                // A transition has given these a storage class of their own.
                head.storedType.policy == nil, head.item(Array("s3-moved-policy".utf8)) == nil
            else { return nil }
            let policy = try log.record(hash).flatMap(SharedBody.init(of:))?.policy ?? 0
            return policy == bucket.bodyPolicy ? nil : String(decoding: head.object, as: UTF8.self)
        }
    }
}
