import Access
import HTTPServer
import NIOCore
import StorageWire

/// What requests for an object have in common.
class ObjectRequest: GatewayRequest {
    /// Of a storage policy that came while this node was away.
    static let unknownPolicy = StorageFailure(.busy, "the container's storage policy is not known here yet")

    /// Name and places of the object in the path; answers 404 when its container is not there.
    func target() -> ObjectTarget? {
        guard case .object(_, _, let object) = endpoint, let facts else {
            fail(OperationError(.notFound))
            return nil
        }
        let target = target(object, in: facts)
        if target == nil { fail(Self.unknownPolicy) }
        return target
    }

    /// The key that the client has sent for what it reads.
    var customerKey: CustomerKey? { nil }

    /// What was found, with a body that can be read; answers the request when it is encrypted and can't be.
    func unlocked(
        _ reply: ObjectReply, of object: ObjectHead, _ read: ObjectRead, with key: ManagedKeyCache.Response?
    ) -> ObjectReply? {
        do throws(EncryptionProblem) {
            return try read.unlock(reply, of: object, with: customerKey, loop.objectKeys, managed: key)
        } catch {
            call.fail(self, with: error)
            return nil
        }
    }

    /// When an object has changed last, as the API of the request sees it.
    func modified(_ object: ObjectHead, _ reply: ObjectReply) -> Timestamp {
        call.lastModified(of: object, written: reply.timestamp)
    }

    /// The object that a replica's answer describes, unless it has expired and the caller may not see that.
    func live(_ reply: ObjectReply) -> ObjectHead? {
        guard let object = try? ObjectHead(decoding: reply.head), !object.isExpired(by: loop.timestamps) || opensExpired
        else { return nil }
        return object
    }
}
