import Access
import StorageWire

/// An item of an account or container that holds a link key, and the hidden item beside it that names its maker.
struct LinkKeySlot: Sendable {
    static let ofAccount = [
        Self("X-Account-Meta-Temp-Url-Key", "link-1"), Self("X-Account-Meta-Temp-Url-Key-2", "link-2"),
    ]
    static let ofContainer = [
        Self("X-Container-Meta-Temp-Url-Key", "link-1"), Self("X-Container-Meta-Temp-Url-Key-2", "link-2"),
    ]
    static let sync = Self("X-Container-Sync-Key", "sync")
    static let all = ofAccount + ofContainer + [sync]

    let name, noteName: [UInt8]

    private init(_ name: String, _ note: String) {
        self.name = Array(name.utf8)
        noteName = Array("s3-\(note)-maker".utf8)
    }

    /// `nil` also for a key that this cluster cannot decrypt.
    func read(in head: TableHead, _ users: UserDirectory) -> LinkKey? {
        head.storedItem(name).flatMap(users.linkKey).map {
            LinkKey($0, account: head.account, container: head.container, note: head.storedItem(noteName))
        }
    }

    /// The item, if it has a key that is not encrypted.
    func plainItem(in head: TableHead) -> TableHead.Item? {
        head.metadata.first { $0.name == name && !$0.value.isEmpty && !LinkKey.isEncrypted($0.value) }
    }
}
