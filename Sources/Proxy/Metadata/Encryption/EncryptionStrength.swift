import Access

/// How much protection a kind of encryption gives, weakest first.
enum EncryptionStrength: Comparable {
    case plaintext
    /// Protects the devices. Every node has the key.
    case clusterKey
    /// Its owner can also withhold or disable the key.
    case ownKey

    init(_ encryption: Encryption?) {
        self =
            switch encryption {
            case nil: .plaintext
            case .store: .clusterKey
            case .named(let name): Encryption.isOwnKey(name) ? .clusterKey : .ownKey
            case .customer: .ownKey
            }
    }
}

extension Encryption {
    /// For a copy whose request names no encryption: the source's if that is stronger, and otherwise the default.
    ///
    /// The cluster key takes the place of a client's key, and of a named one unless `keepsKey` is set.
    static func ofCopy(from source: Encryption?, keepsKey: Bool, default standard: Encryption?) -> Encryption? {
        let usable: Encryption? =
            switch source {
            case nil: nil
            case .named where keepsKey: source
            case .store, .named, .customer: .store
            }
        return EncryptionStrength(usable) > EncryptionStrength(standard) ? usable : standard
    }
}

extension BodyLock {
    /// The lock for a copy of a stored body that needs stronger encryption, and a cipher if the body is plaintext.
    static func strengthen(
        _ present: BodyLock?, to method: Encryption, _ managed: ManagedKey?, _ keys: ObjectKeys?
    ) throws(EncryptionProblem) -> (lock: BodyLock, cipher: BodyCipher?) {
        guard let present else {
            let (makeLock, cipher) = try make(method, keys)
            return (try makeLock(managed).get(), cipher)
        }
        // Without the key manager, a named key is no safer than the cluster key.
        guard let managed else { return (present, nil) }
        guard let lock = present.rewrapped(as: method, with: managed, keys) else { throw .unavailable }
        return (lock, nil)
    }
}
