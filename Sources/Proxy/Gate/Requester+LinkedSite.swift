import Access
import StorageWire

extension Requester {
    /// Whether it is the replication of a site link. The other site has admitted what that sends.
    package var isLinkedSite: Bool { user?.signer?.siteBucket != nil }

    /// False for the linked site, unless the bucket is the copy of the one for which it has signed.
    package func mayEnter(_ bucket: ContainerFacts) -> Bool {
        user?.signer?.siteBucket.map { $0 == bucket.head.siteID && bucket.head.account == home } ?? true
    }
}
