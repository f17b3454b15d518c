/// A container is closed to writes before it is deleted. See Documentation/design/consistency.md.
extension TableHead {
    package static let closureName = Array("s3-closed".utf8)
    /// The value of a closure that every writer obeys.
    package static let bindingClosure = Array("2".utf8)

    /// The last closure, or the reopening that has ended it.
    package var closureItem: Item? { metadata.first { $0.name == Self.closureName } }

    /// When the container was closed, if it is.
    package var closure: Timestamp? { closureItem.flatMap { $0.value.isEmpty ? nil : $0.timestamp } }

    /// Whether it was deleted while no write could be acknowledged. Then any row is that of a failed write.
    package var isDeletionFinal: Bool {
        put <= deleted && metadata.contains { $0.isBindingClosure && $0.timestamp <= deleted }
    }
}

extension TableHead.Item {
    var isBindingClosure: Bool { name == TableHead.closureName && value == TableHead.bindingClosure }
}
