import NIOCore
import StorageWire

@testable import Proxy
@testable import VolumeBackups

/// What a bucket stores about its snapshots, its base and its usage: an item of its head, a name or a content type.
func bucketHistory(_ input: [UInt8]) {
    let names = [SnapshotCatalog.item, BucketBase.item, SnapshotSpace.item, FillProgress.item]
    func head(with value: [UInt8]) -> TableHead {
        TableHead(
            account: [97], container: [98], policy: 0, created: .never, put: .never,
            metadata: names.map { TableHead.Item(name: $0, value: value, timestamp: .never) })
    }
    let catalog = SnapshotCatalog(stored: input)
    if catalog.isUnreadable {
        check(!catalog.seesNothing, "a damaged catalog keeps every record")
    } else {
        checkRoundTrip(input) { SnapshotCatalog(stored: $0).header.value }
    }
    checkRoundTrip(input) { head(with: $0).base?.header.value ?? [] }
    checkRoundTrip(input) { SnapshotSpace(of: head(with: $0)).header.value }
    _ = (FillProgress(of: head(with: input)), CompressedItem.value(ofStored: input))
    checkRoundTrip(ByteBuffer(bytes: input)) { try UsageHistory(decoding: $0).encoded }

    let label = RecordLabel(epoch: 7)
    check(RecordLabel(in: label.added(to: input)).epoch == label.epoch, "no content type hides its record's label")
    _ = RecordLabel(inHead: ByteBuffer(bytes: input))
    if let (name, until) = KeptName.split(input) {
        check(KeptName.split(KeptName.encode(name, until: until))?.name == name, "a kept name leads to its original")
    }
}

/// The tables of packs in an index at a backup target, and the name of a pack.
func backupPack(_ input: [UInt8]) throws {
    _ = PackName(input.text)
    let tables = try PackTable.all(in: input)
    check(tables.flatMap(\.encoded) == input, "an index consists of its tables")
    check(tables.allSatisfy { PackName($0.name.text) == $0.name }, "a pack's name can be read again")
}
