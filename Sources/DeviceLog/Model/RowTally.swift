/// Sorts the live rows of containers into classes that the device only adds up.
package struct RowClassifier: Sendable {
    /// A row's class, and its part in the two sums of that class.
    package typealias Share = (key: UInt16, bytes: Int64, otherBytes: Int64)
    /// It runs on the commit stream for each row that changes, so it must be quick.
    package typealias Function =
        @Sendable (
            _ name: UnsafeRawBufferPointer, _ bucket: UInt8, _ bytes: Int64, _ value: UnsafeRawBufferPointer
        ) -> Share

    /// A tally that another revision has made is counted again.
    let revision: UInt8
    let share: Function

    package init(revision: UInt8, share: @escaping Function) {
        self.revision = revision
        self.share = share
    }
}

/// The sums of a table's live rows by class. Only the index has them; see Documentation/formats/device-log.md.
package struct RowTally: Equatable, Sendable {
    package struct Entry: Equatable, Sendable {
        package let key: UInt16
        package var rows: Int64 = 0
        package var bytes: Int64 = 0
        package var otherBytes: Int64 = 0
    }

    let revision: UInt8
    /// Only the classes that have rows, in ascending order.
    package internal(set) var entries: [Entry] = []
    /// While older rows are being counted, the last name that is included.
    var countedThrough: [UInt8]?

    package var isComplete: Bool { countedThrough == nil }

    mutating func replace(_ old: StoredRow?, by new: StoredRow, named name: [UInt8], _ classifier: RowClassifier) {
        guard countedThrough?.lexicographicallyPrecedes(name) != true else { return }
        if let old, old.kind == .live { add(old.share(named: name, classifier), sign: -1) }
        if new.kind == .live { add(new.share(named: name, classifier), sign: 1) }
    }

    mutating func add(_ share: RowClassifier.Share, sign: Int64) {
        let index = entries.firstIndex { $0.key >= share.key } ?? entries.count
        if index == entries.count || entries[index].key != share.key {
            entries.insert(Entry(key: share.key), at: index)
        }
        entries[index].rows &+= sign
        entries[index].bytes &+= sign &* share.bytes
        entries[index].otherBytes &+= sign &* share.otherBytes
        if entries[index].rows == 0 { entries.remove(at: index) }
    }
}

extension StoredRow {
    fileprivate func share(named name: [UInt8], _ classifier: RowClassifier) -> RowClassifier.Share {
        name.withUnsafeBytes { name in value.withUnsafeBytes { classifier.share(name, bucket, bytes, $0) } }
    }
}
