import DeviceLog
import ErasureCoding
import NIOCore
import Ring
import StorageWire

extension ObjectServer {
    func link(_ link: LinkObject, call: ServerCall) {
        guard let log = device(link.address.device, call: call) else { return }
        let key = ObjectKey(policy: link.address.policy, hash: link.address.hash)
        guard log.standing(of: key) != .foreign else {
            return call.reply(.failed(StorageFailure(.busy, "the partition is not this device's")))
        }
        log.workers.run(on: call.eventLoop, inBackground: false) { () -> WriteBody? in
            let source = ObjectKey(policy: key.policy, hash: PathHash(high: key.hash.high, low: link.source))
            guard try log.version(of: key).kind == .absent,
                case .live(let object) = try log.object(source, mayBlock: true),
                link.base == .never || link.base.rawValue == object.dataTimestamp,
                object.bodyLength == ObjectHead.size(of: link.head)
            else { return nil }
            return try log.share(object.body)
        }.whenComplete { [self, time = link.timestamp] result in
            switch result {
            case .failure(let error): call.reply(.failed(StorageFailure(ofJob: error)))
            case .success(nil): call.reply(.absent)
            case .success(let body?):
                ObjectWrite(server: self, log: log, call: call, timestamp: time, row: .unwanted).submit(
                    .put(key, timestamp: time.rawValue, metadata: link.head, body: body), at: link.address, stamp: nil)
            }
        }
    }
}

extension DeviceLog {
    /// The body for a replica or fragment that is being restored, if this device has the same bytes already. Blocks.
    func twin(of key: ObjectKey, head: ByteBuffer, dataTimestamp: Timestamp, length: Int64) -> WriteBody? {
        let isFragment = Fragment.isSpace(key.policy)
        func origin(_ hash: PathHash, _ head: ByteBuffer, _ dataTimestamp: UInt64) -> UInt64 {
            BodyLink(head: head)?.origin ?? (isFragment ? hash.low : BodyLink.origin(of: head, at: dataTimestamp))
        }
        let wanted = origin(key.hash, head, dataTimestamp.rawValue)
        return shareTwin(of: key, origin: wanted) { hash, object in
            // Two ordinary objects are relatives only by chance.
            (BodyLink(head: head) ?? BodyLink(head: object.metadata)) != nil && object.bodyLength == length
                && origin(hash, object.metadata, object.dataTimestamp) == wanted
                && (!isFragment || object.dataTimestamp == dataTimestamp.rawValue)
        }
    }
}
