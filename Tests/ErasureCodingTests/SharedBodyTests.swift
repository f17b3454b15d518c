import ErasureCoding
import NIOCore
import Ring
import StorageWire
import Testing

struct SharedBodyTests {
    private static let stored: [UInt8] =
        Array("RFSB".utf8) + [1] + [0, 0, 0, 0, 0, 0, 0, 1, 0xB0, 0xD1, 0, 0, 0, 0, 0, 2]
        + [0, 0, 0, 0, 0, 0x10, 0, 0, 0, 0, 0, 0, 0, 0, 0, 3, 4, 2, 0, 4, 0, 0]

    private func record(_ body: [UInt8], size: Int64) -> ObjectReply {
        let head = ObjectHead(account: [1], container: [1], object: [1], size: size, etag: [], contentType: [])
        return ObjectReply(
            timestamp: .never, dataTimestamp: .never, head: head.encoded(), bodyLength: Int64(body.count),
            body: ByteBuffer(bytes: body))
    }

    @Test func theStoredFormStays() throws {
        let body = try #require(SharedBody(of: record(Self.stored, size: 1 << 20)))
        let layout = StripeLayout(try #require(ErasureScheme(data: 4, parity: 2)), unit: 256 << 10)
        let hash = PathHash(high: 1, low: 0xB0D1 << 48 | 2)
        #expect(body.extents == [SharedBody.Extent(hash: hash, size: 1 << 20, origin: 3, layout: layout)])
        #expect(Array(body.encoded().readableBytesView) == Self.stored)
    }

    @Test func aBodyInAnotherPolicyAndItsLinkNameEachOthersPolicy() throws {
        let stored = Array("RFSB".utf8) + [2, 7] + Self.stored.dropFirst(5)
        let body = try #require(SharedBody(of: record(stored, size: 1 << 20)))
        #expect(body.policy == 7 && body.extents == SharedBody(of: record(Self.stored, size: 1 << 20))?.extents)
        #expect(Array(body.encoded().readableBytesView) == stored)
        for policy: UInt8? in [nil, 0, 3] {
            let link = BodyLink(owner: PathHash(high: 1, low: 2), ownerPolicy: policy, origin: 3)
            #expect(BodyLink(head: link.head(length: 9)) == link)
        }
    }

    @Test func aBodyThatAUserWroteIsNoReference() {
        #expect(!SharedBody.isReference(record(Self.stored, size: Int64(Self.stored.count))))
    }

    @Test func bodiesWithTheSameTimeDifferInOrigin() {
        func origin(etag: UInt8, _ name: String, _ value: UInt8) -> UInt64 {
            let head = ObjectHead(
                account: [1], container: [1], object: [1], size: 1, etag: [etag], contentType: [],
                headers: [ObjectHead.Header(name: Array(name.utf8), value: [value])])
            return BodyLink.origin(of: head.encoded(), at: 7)
        }
        #expect(origin(etag: 1, "color", 1) == origin(etag: 1, "color", 2))
        #expect(origin(etag: 1, "color", 1) != origin(etag: 2, "color", 1))
        #expect(origin(etag: 1, "s3-encryption", 1) != origin(etag: 1, "s3-encryption", 2))
    }

    @Test func aDamagedReferenceIsRefused() {
        #expect(SharedBody(of: record(Self.stored, size: 1 << 21)) == nil)
        #expect(SharedBody(of: record(Self.stored + [0], size: 1 << 20)) == nil)
    }
}
