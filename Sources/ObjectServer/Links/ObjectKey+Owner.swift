import DeviceLog
import ErasureCoding
import NIOCore
import Ring

extension ObjectKey {
    /// The record that the fragment or link with this key and head belongs to. It may be in another storage policy.
    func owner(inHead head: ByteBuffer) -> ObjectKey? {
        let recordPolicy = BodyLink(head: head)?.ownerPolicy ?? Fragment.policy(ofSpace: policy) ?? policy
        return Fragment.object(ofHead: head).map { ObjectKey(policy: recordPolicy, hash: $0) }
    }
}
