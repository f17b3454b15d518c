import NIOCore
import Testing

@testable import S3Protocol

/// What headers say of a body, and what is true. Source of the cases: OpenStack Swift's `test/s3api/test_input_errors.py`.
@Suite struct BodyCheckTests {
    private static let hash = "b94d27b9934d3e08a52e52d7da7dabfac484efe37a5380ee9088f7ace2efcde9"
    private static let good = "x-amz-checksum-crc32: DUoRhQ=="

    private static func description(
        _ headers: String, _ payload: PayloadPromise = .unsigned, length: Int64? = 11
    ) throws(S3Error) -> BodyDescription {
        try BodyDescription(RequestText("PUT /b/k\n\(headers)").request, payload: payload, contentLength: length)
    }

    /// What the checksum of `hello world` is found to be.
    private static func check(
        _ headers: String, _ payload: PayloadPromise = .unsigned, trailer: Checksum? = nil,
        defaultAlgorithm: ChecksumAlgorithm? = nil
    ) throws(S3Error) -> Checksum? {
        var check = BodyCheck(try description(headers, payload), defaultAlgorithm: defaultAlgorithm)
        check.update(ByteBuffer(string: "hello "))
        check.update(ByteBuffer(string: "world"))
        return try check.finish(trailer: trailer)
    }

    @Test func bodiesThatAreRight() throws {
        #expect(try Self.check("") == nil)
        #expect(try Self.check("", defaultAlgorithm: .crc64nvme)?.algorithm == .crc64nvme)
        #expect(try Self.check(Self.good, defaultAlgorithm: .crc64nvme)?.base64 == Array("DUoRhQ==".utf8))
        #expect(try Self.check("x-amz-sdk-checksum-algorithm: crc32\n\(Self.good)") != nil)
        #expect(try Self.check("x-amz-checksum-type: COMPOSITE\nx-amz-checksum-algorithm: crc32\n\(Self.good)") != nil)
        for hash in [Self.hash, Self.hash.uppercased()] {
            #expect(try Self.check("", .sha256(Array(hash.utf8))) == nil)
            #expect(try Self.check(Self.good, .sha256(Array(hash.utf8)))?.algorithm == .crc32)
            let sha256 = try Self.check("", .sha256(Array(hash.utf8)), defaultAlgorithm: .sha256)
            #expect(sha256?.base64 == Array("uU0nuZNNPgilLlLX2n2r+sSE7+N6U4DukIj3rOLvzek=".utf8))
        }
        let trailer = "x-amz-trailer: x-amz-checksum-crc32, "
        #expect(try Self.check("\(trailer)\nx-amz-decoded-content-length: 11", .unsignedChunks, trailer: nil) != nil)
    }

    @Test func nothingIsComputedInVain() throws {
        #expect(try !BodyCheck(Self.description(""), defaultAlgorithm: nil).isNeeded)
        #expect(try BodyCheck(Self.description(Self.good), defaultAlgorithm: nil).isNeeded)
    }

    @Test func bodiesThatAreWrong() throws {
        let promised = Array("not the body".utf8)
        let mismatch = try #require(throws: S3Error.self) { try Self.check(Self.good, .sha256(promised)) }
        #expect(
            mismatch
                == S3Error(
                    .xAmzContentSHA256Mismatch,
                    details: [
                        .init("ClientComputedContentSHA256", promised),
                        .init("S3ComputedContentSHA256", Self.hash.utf8),
                    ]))
        let digest = S3Error(.badDigest, "The CRC32 you specified did not match the calculated checksum.")
        #expect(throws: digest) { try Self.check("x-amz-checksum-crc32: AAAAAA==") }
        #expect(throws: digest) {
            try Self.check(
                "x-amz-trailer: x-amz-checksum-crc32\nx-amz-decoded-content-length: 11", .unsignedChunks,
                trailer: Checksum(.crc32, [0, 0, 0, 0]))
        }
    }

    @Test(arguments: [
        ("x-amz-checksum-crc32: not-base-64", S3ErrorCode.invalidRequest),
        ("x-amz-checksum-crc32: DUoRhQ", .invalidRequest),
        ("x-amz-checksum-sha256: DUoRhQ==", .invalidRequest),
        ("x-amz-checksum-bad: DUoRhQ==", .invalidRequest),
        ("\(good)\nx-amz-checksum-crc32c: DUoRhQ==", .invalidRequest),
        ("\(good)\n\(good)", .invalidRequest),
        ("\(good)\nx-amz-trailer: x-amz-checksum-crc32", .invalidRequest),
        ("\(good)\nx-amz-sdk-checksum-algorithm: sha256", .invalidRequest),
        ("x-amz-sdk-checksum-algorithm: CRC32", .invalidRequest),
        ("x-amz-trailer: x-amz-checksum-crc32", .malformedTrailerError),
        ("x-amz-trailer: ,x-amz-checksum-crc32", .invalidRequest),
        ("x-amz-trailer: x-amz-checksum-crc32, ,", .invalidRequest),
        ("x-amz-trailer: x-amz-content-sha256", .invalidRequest),
        ("x-amz-trailer: x-amz-checksum-crc32, x-amz-checksum-sha256", .invalidRequest),
        ("x-amz-trailer: x-amz-checksum-crc32, x-amz-foo", .invalidRequest),
        ("Content-MD5: invalid", .invalidDigest),
        ("Content-MD5: DUoRhQ==", .invalidDigest),
    ])
    func headersThatMeanNothing(headers: String, expected: S3ErrorCode) throws {
        let error = try #require(throws: S3Error.self) { try Self.description(headers) }
        #expect(error.code == expected)
    }

    @Test func digestsOfMD5() throws {
        #expect(try Self.description("Content-MD5: XrY7u+Ae7tCTyyK7j1rNww==").md5?.prefix(2) == [0x5E, 0xB6])
        #expect(throws: S3Error.self) { try Self.description("Content-MD5: ") }
        let description = try Self.description("Content-MD5: XrY7u+Ae7tCTyyK7j1rNww==")
        try description.check(md5: description.md5 ?? [])
        let error = try #require(throws: S3Error.self) { try description.check(md5: [UInt8](repeating: 0, count: 16)) }
        #expect(error.code == .badDigest)
        #expect(error.details.first == .init("ExpectedDigest", "5eb63bbbe01eeed093cb22bb8f5acdc3".utf8))
    }

    @Test func lengths() throws {
        let decoded = "x-amz-decoded-content-length: 11"
        #expect(try Self.description("").length == 11)
        #expect(try Self.description(decoded, .unsignedChunks, length: nil).length == 11)
        let refused: [(String, PayloadPromise, Int64?, S3ErrorCode)] = [
            ("", .unsigned, nil, .missingContentLength),
            ("", .unsignedChunks, 20, .missingContentLength),
            ("x-amz-decoded-content-length: x", .signedChunks(hasTrailers: false), 20, .missingContentLength),
            ("x-amz-decoded-content-length: -1", .signedChunks(hasTrailers: false), 20, .invalidArgument),
            // Chunks that nobody can check: their request has a signature of another kind.
            (
                "", PayloadPromise(optional: Array("STREAMING-UNSIGNED-PAYLOAD-TRAILER".utf8)[...]), 11,
                .missingContentLength
            ),
            (
                decoded, PayloadPromise(optional: Array("STREAMING-UNSIGNED-PAYLOAD-TRAILER".utf8)[...]), 20,
                .incompleteBody
            ),
        ]
        for (headers, payload, length, expected) in refused {
            let error = try #require(throws: S3Error.self) { try Self.description(headers, payload, length: length) }
            #expect(error.code == expected)
        }
        let unknown = PayloadPromise(optional: Array("STREAMING-UNSIGNED-PAYLOAD-TRAILER".utf8)[...])
        let error = try #require(throws: S3Error.self) { try Self.check(decoded, unknown) }
        #expect(error.code == .xAmzContentSHA256Mismatch)
    }
}
