package import Access

/// Why a body cannot be encrypted or decrypted.
package enum EncryptionProblem: Error, Equatable, Sendable {
    /// The object has a customer-provided key, and the request lacks it.
    case needsKey
    /// The request has another key than the object, or the object needs none.
    case wrongKey
    case unavailable
    /// The key manager has refused the key.
    case refused(KeyRefusal)
    /// The requester may not read the key's secret.
    case privateKey
    /// The method needs the cluster key, which is stored on a data disk.
    case noStoreKey

    package static let noStoreKeyMessage =
        "Server-side encryption needs a key that is not on the data disks: start the store with MINIO_KMS_SECRET_KEY."
    package static let privateKeyMessage = "The encryption key is private, and you may not use it."

    init(_ refusal: KeyRefusal) { self = refusal == .unavailable ? .unavailable : .refused(refusal) }
}
