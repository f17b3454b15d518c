import StorageWire

extension ContainerFacts {
    /// For a bucket into which the store itself copies objects.
    convenience init(destination table: TableTarget, head: TableHead, _ loop: ProxyLoop) {
        self.init(of: table.hash, head: head, account: nil, quotas: nil, encryption: loop.defaultEncryption(of: head))
    }
}

extension Encryption {
    /// For a replica from another site. Its sender asks for SSE-S3 only because it knows no key here, so the SSE-KMS
    /// key of the bucket takes precedence.
    package func ofReplica(in bucket: ContainerFacts?) -> Encryption {
        self == .store ? bucket?.encryption ?? self : self
    }
}
