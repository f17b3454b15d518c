import HTTPServer
import Proxy
import S3Protocol
import StorageWire

/// A bucket's configurations are items of its metadata.
extension BucketPermit {
    /// Sets an item of the bucket; an empty value removes it.
    ///
    /// - Parameter others: items that change together with it, in their stored form.
    func setItem(_ name: [UInt8], _ value: [UInt8], beside others: [ObjectHead.Header] = []) async throws {
        let metadata = [try ObjectHead.Header(name: name, configuration: value)] + others
        let turn = sharesRoom ? try await takeTurn() : nil
        defer { withExtendedLifetime(turn) {} }
        let state = try await readState()
        guard state.isLive, let head = state.head else { throw OperationError(.notFound) }
        try requireRoom(for: metadata, in: head)
        try await update(metadata, after: state)
    }

    func requireRoom(for metadata: [ObjectHead.Header], in head: TableHead) throws(S3Error) {
        guard sharesRoom, !head.hasSharedRoom(for: metadata) else { return }
        throw S3Error(
            .maxMessageLengthExceeded,
            "The bucket's settings are too long together. Shorten some, or run `ringfort upgrade finish`.")
    }

    /// Removes an item, and returns the response to that.
    func deleteItem(_ name: [UInt8], beside others: [ObjectHead.Header] = []) async throws -> ProxyResponse {
        try await setItem(name, [], beside: others)
        return request.response(.noContent)
    }
}

extension ObjectHead.Header {
    /// An item with the stored form of a configuration, which is compressed if it is long.
    init(name: [UInt8], configuration: [UInt8]) throws(S3Error) {
        guard let stored = CompressedItem.stored(configuration) else {
            throw S3Error(
                .maxMessageLengthExceeded,
                "A configuration has at most \(CompressedItem.maxLength) bytes, "
                    + "and \(CompressedItem.maxStoredLength) when compressed")
        }
        self.init(name: name, value: stored)
    }
}
