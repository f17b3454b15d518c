import Daemon
import Synchronization

/// What a `UserDirectory` knows of the link to another site. Safe to use from every thread.
package final class SiteAccess: Sendable {
    /// Issues and checks the tokens that allow a link.
    package let tokens: SiteSecret
    private let link = SharedFunction<SiteSecret>()
    private let known = Mutex(SiteIndex())

    init(clusterKey: ClusterKey) { tokens = SiteSecret(issuingWith: clusterKey) }

    /// Of the link; `nil` while there is none.
    package var secret: SiteSecret? {
        get { link.value }
        set { link.value = newValue }
    }

    func signer(_ accessKey: [UInt8]) -> Signer? { SiteSecret.mayBeKey(accessKey) ? secret?.signer(accessKey) : nil }

    /// Blocks while it catches up with the file.
    package func index(of file: UserFile) -> SiteIndex {
        known.withLock { index in
            index.update(to: file)
            return index
        }
    }
}
