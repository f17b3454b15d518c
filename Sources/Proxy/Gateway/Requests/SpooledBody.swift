import Access
package import NIOCore
import StorageWire

/// Holds a request's body so that it can be read a second time. Bound to the request's event loop.
///
/// What does not fit into memory goes into the store's own account, encrypted with a key that exists only here.
package final class SpooledBody {
    private let request: ProxyRequest
    private let objects: OwnObjects
    private let box: SealedBox
    private let id: String
    /// What follows the stored pieces.
    private var tail: [UInt8] = []
    private var length: UInt64 = 0
    private var storedPieces = 0
    private var readPieces = 0

    private static let container = "spool"
    private static let pieceSize = 4 << 20
    /// Seconds after which the pieces of a killed node expire.
    private static let lifetime: UInt64 = 2 * 86_400
    private static let removalsAtOnce = 8

    package init(_ request: ProxyRequest) throws {
        self.request = request
        objects = OwnObjects(request.loop, container: Self.container, policy: request.cluster.defaultPolicy.index)
        box = SealedBox(key: try RandomBytes.make(ObjectKeys.length))
        id = String(decoding: ByteText.hex(try RandomBytes.make(16)), as: UTF8.self)
    }

    /// Fails with `tooLarge` beyond the maximum size of an object.
    ///
    /// - Parameter admit: gets the length so far before each piece is stored, and throws if the client may not use it.
    package func append(_ chunk: ByteBuffer, admit: (UInt64) async throws -> Void) async throws {
        length += UInt64(chunk.readableBytes)
        guard length <= request.constraints.maxFileSize else { throw OperationError(.tooLarge) }
        chunk.withUnsafeReadableBytes { tail.append(contentsOf: $0) }
        guard tail.count >= Self.pieceSize else { return }
        try await admit(length)
        let name = name(ofPiece: storedPieces)
        let encrypted = try await request.onWorker { [box, tail] in try box.seal(tail, context: Array(name.utf8)) }
        tail.removeAll(keepingCapacity: true)
        let target = try await reporting { try await objects.find(name) }
        // A write that fails may still be stored.
        storedPieces += 1
        let metadata = ObjectMetadata(
            contentType: Array("application/octet-stream".utf8), deleteAt: request.gateway.now() + Self.lifetime)
        do { try await request.loop.records.put(ByteBuffer(bytes: encrypted), at: target, metadata) } catch {
            let reason: StorageFailure.Reason = error.failure?.reason == .full ? .full : .unreachable
            throw request.operationError(StorageFailure(reason, "cannot spool a body: \(error.asFailure)"))
        }
    }

    /// Fails if the quota of an account has no room for what was appended.
    package func checkRoom(in account: [UInt8]) async throws {
        let state = try await request.loop.replicas.read(TableTarget(cluster: request.cluster, account: account))
        let bucket = TableHead(account: account, container: [], policy: 0, created: .never, put: .never)
        let quota = Quotas(container: bucket, account: state.head, policy: "").account
        if quota.isExceeded(by: length, with: (state.bytes, state.count)) { throw OperationError.quota }
    }

    /// The next bytes of what was appended; `nil` at the end.
    package func nextChunk() async throws -> ByteBuffer? {
        guard readPieces < storedPieces else {
            defer { tail = [] }
            return tail.isEmpty ? nil : ByteBuffer(bytes: tail)
        }
        let name = name(ofPiece: readPieces)
        readPieces += 1
        guard let piece = try await reporting({ try await objects.get(name) }) else {
            throw OperationError(.unavailable)
        }
        return try await request.onWorker { [box] in
            ByteBuffer(bytes: try box.open(piece.withUnsafeReadableBytes { Array($0) }, context: Array(name.utf8)))
        }
    }

    /// Deletes the stored pieces. Those that it cannot delete expire.
    package func discard() async {
        try? await request.forEach(storedPieces, width: Self.removalsAtOnce) { [self] index in
            try? await objects.remove(name(ofPiece: index))
        }
    }

    private func name(ofPiece index: Int) -> String { "\(id)/\(index)" }

    /// Logs a failure, and throws what the client is told of it.
    private func reporting<Value>(_ step: () async throws -> Value) async throws -> Value {
        do { return try await step() } catch { throw request.operationError(error) }
    }
}
