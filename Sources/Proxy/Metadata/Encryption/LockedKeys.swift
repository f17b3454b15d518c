import StorageWire

/// Collects the keys that the locked versions of one bucket need, from all of its objects in any order.
package struct LockedKeys: Sendable {
    private var ofLocked: Set<String> = []
    /// Of parts and other hidden bodies, which have no lock of their own.
    private var ofParts: Set<String> = []
    private var hasLockedUpload = false
    var isUncertain = false

    package init() {}

    /// `nil` if a locked version has bytes that may be in another bucket, or an encryption that is not known here.
    package var ids: Set<String>? { isUncertain ? nil : hasLockedUpload ? ofLocked.union(ofParts) : ofLocked }

    /// - Parameter isFrozen: whether a locked snapshot may have it.
    mutating func add(_ object: ObjectHead, isFrozen: Bool = false, now: Int64) {
        let lock = object.bodyLock
        guard isFrozen || object.isLocked(bypassing: false, now: now) else {
            let isPart = object.object.first == 0 && VersionName.decode(object.object) == nil
            if isPart, let id = lock?.keyID { ofParts.insert(id) }
            return
        }
        if let id = lock?.keyID { ofLocked.insert(id) }
        if lock == nil, object.item(S3Item.encryption) != nil { isUncertain = true }
        if object.upload != nil || object.storedType.body != nil {
            hasLockedUpload = true
        } else if object.isStaticManifest || object.dynamicManifest != nil || object.link != nil {
            isUncertain = true
        }
    }
}
