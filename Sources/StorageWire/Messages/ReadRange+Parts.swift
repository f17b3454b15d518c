package import NIOCore
package import Ring

extension ReadRange {
    /// A range of an object's body.
    package struct Part: Sendable {
        package let hash: PathHash
        package let offset: Int64
        package let length: Int

        static let encodedSize = 28

        package init(hash: PathHash, offset: Int64, length: Int) {
            self.hash = hash
            self.offset = offset
            self.length = length
        }
    }

    /// Of one request. Together they have at most `maximumLength` bytes.
    package static let maximumParts = 64

    /// The first range and the further ones.
    package var parts: [Part] { [Part(hash: address.hash, offset: offset, length: length)] + further }

    package var totalLength: Int { further.reduce(length) { $0 + $1.length } }

    /// The response to a request with further ranges: for each part a flag and, if that is 1, its bytes.
    package static func response(with bodies: [ByteBuffer?]) -> StorageReply {
        var buffer = ByteBuffer()
        buffer.reserveCapacity(bodies.reduce(bodies.count) { $0 + ($1?.readableBytes ?? 0) })
        for body in bodies {
            buffer.writeInteger(UInt8(body == nil ? 0 : 1))
            if let body { buffer.writeImmutableBuffer(body) }
        }
        return .body(buffer)
    }

    /// The bytes of each part, or `nil` where the response lacks them. A malformed response has none.
    package func bodies(in reply: StorageReply) -> [ByteBuffer?] {
        let none = [ByteBuffer?](repeating: nil, count: 1 + further.count)
        if further.isEmpty, case .object(let object) = reply, object.body?.readableBytes == length {
            return [object.body]
        }
        guard case .body(var buffer) = reply else { return none }
        var bodies = none
        for (index, part) in parts.enumerated() {
            guard let flag = buffer.readInteger(as: UInt8.self), flag <= 1 else { return none }
            guard flag == 1 else { continue }
            guard let body = buffer.readSlice(length: part.length) else { return none }
            bodies[index] = body
        }
        return buffer.readableBytes == 0 ? bodies : none
    }
}
