import S3Protocol
import Testing

@testable import Proxy
@testable import S3API

@Suite struct S3MetadataTests {
    private func metadata(_ headers: [(String, String)]) throws -> ObjectMetadata {
        try ObjectMetadata(s3: headers.map { MetadataItem($0, $1) })
    }

    @Test func bothAPIsKnowItByTheirNames() throws {
        let metadata = try metadata([
            ("X-Amz-Meta-Color_Of", "dark  blue"), ("content-type", "text/plain"), ("Cache-Control", "no-store"),
            ("x-amz-meta-a", "1"), ("x-amz-meta-a", "2"), ("Host", "h"),
        ])
        #expect(metadata.contentType == Array("text/plain".utf8))
        #expect(
            metadata.items == [
                MetadataItem("X-Object-Meta-Color_Of", "dark  blue"), MetadataItem("Cache-Control", "no-store"),
                MetadataItem("X-Object-Meta-A", "1,2"),
            ])
        #expect(metadata.items.compactMap(\.s3).map(\.name).first == Array("x-amz-meta-color_of".utf8))
    }

    @Test func inMinIOsDialectOnlyReplicationIsDecoded() throws {
        func stored(_ value: String, with others: String...) throws -> String {
            let fields = [MetadataItem("x-amz-meta-a", value)] + others.map { MetadataItem($0, "1") }
            let item = try #require(ObjectMetadata(s3: fields, dialect: .minio).items.first?.s3(in: .minio))
            return String(decoding: item.value, as: UTF8.self)
        }
        let (ours, other) = ("=?UTF-8?Q?=C3=A9?=", "=?UTF-8?B?w6k=?=")
        #expect(try stored(ours) == ours)
        #expect(try stored(ours, with: "x-ringfort-origin", "x-ringfort-import") == ours)
        #expect(try stored(ours, with: "x-ringfort-origin") == "é")
        #expect(try stored(other, with: "x-ringfort-origin") == other)
    }

    @Test func whatOnlyOneOfThemHasIsNotShownByTheOther() {
        #expect(MetadataItem("X-Object-Manifest", "c/p").s3 == nil)
        #expect(MetadataItem(name: S3Item.tags, value: []).s3 == nil)
    }

    @Test(arguments: [
        ("gzip", "gzip"), ("aws-chunked", nil), ("gzip, aws-chunked", "gzip"), ("aws-chunked,br,gzip", "br, gzip"),
    ])
    func howABodyWasSentIsNotKept(given: String, kept: String?) throws {
        let items = try metadata([("Content-Encoding", given)]).items
        #expect(items == (kept.map { [MetadataItem("Content-Encoding", $0)] } ?? []))
    }

    @Test(arguments: [
        ("x-amz-website-redirect-location", "x", S3ErrorCode.invalidArgument),
        ("x-amz-storage-class", "GLACIER", .invalidStorageClass),
        ("x-amz-meta-long", String(repeating: "v", count: 2048), .metadataTooLarge),
        ("x-amz-tagging", "a=1&a=2", .invalidTag), ("Content-Type", "a/b;swift_bytes=1", .invalidArgument),
    ])
    func nothingIsPromisedThatIsNotDone(name: String, value: String, code: S3ErrorCode) {
        let error = #expect(throws: S3Error.self) { try metadata([(name, value)]) }
        #expect(error?.code == code)
    }
}
