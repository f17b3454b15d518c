import S3Protocol
import Testing

@Suite struct S3ClientTests {
    private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }
    private func body(_ text: String) -> S3ResponseBody { S3ResponseBody(bytes(text)) }

    private func page(_ content: String, root: String = "ListBucketResult") throws -> S3ListingPage {
        try S3ListingPage(XMLElement.parse(bytes("<\(root)>\(content)</\(root)>")))
    }

    @Test func onlyPathsKeepSlashes() {
        #expect(S3Escaping.path(bytes("a/b c+~\u{E9}\n")) == "a/b%20c%2B~%C3%A9%0A")
        #expect(S3Escaping.query([("versions", []), ("prefix", bytes("a/&="))]) == "versions=&prefix=a%2F%26%3D")
        #expect(S3Escaping.decoded(bytes("a+%2b%2F")) == bytes("a +/"))
        #expect(S3Escaping.decoded(bytes("a%2")) == nil)
    }

    @Test func anErrorMayFollowWhiteSpaceAndTheStatus200() {
        let late = body(" \n<?xml version=\"1.0\"?><Error><Code>InternalError</Code><Message>&lt;</Message></Error>")
        #expect(late.isError && late.result("CopyObjectResult") == nil)
        #expect(late.errorMessage == "<")
        #expect(late.isTemporaryFailure(status: 200))
        #expect(!body("<DeleteResult><Error><Code>AccessDenied</Code></Error></DeleteResult>").isError)
    }

    @Test func errorCodesArePrintable() {
        #expect(body("<Error><Code>A.b\n[2</Code></Error>").errorCode == "A.b2")
        #expect(body("<ErrorResponse><Error><Code>Throttling</Code></Error></ErrorResponse>").errorCode == "Throttling")
        #expect(body("Bad Gateway").errorCode == nil)
        #expect(body("Bad Gateway").isTemporaryFailure(status: 502))
        #expect(!body("").isTemporaryFailure(status: 501))
    }

    @Test func keysAreDecodedOnlyIfTheListingSaysSo() throws {
        let row = "<Contents><Key>a+%2F&amp;</Key><Size>3</Size></Contents>"
        let plain = try page(row)
        #expect(plain.rows.map(\.key) == [bytes("a+%2F&")])
        #expect(plain.rows.first?.size == 3)
        #expect(plain.isTruncated == nil)
        let encoded = try page(
            row + "<CommonPrefixes><Prefix>b%2F</Prefix></CommonPrefixes><EncodingType>url</EncodingType>")
        #expect(encoded.rows.map(\.key) == [bytes("a /&")])
        #expect(encoded.commonPrefixes == [bytes("b/")])
    }

    @Test(arguments: [("50% off", "50%25+off"), ("a+b", "a%2Bb")])
    func aMarkerThatIsNotEncodedIsKept(marker: String, encoded: String) throws {
        let listing = try page(
            "<EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextKeyMarker>\(marker)</NextKeyMarker>"
                + "<Version><Key>\(encoded)</Key><VersionId>1</VersionId></Version>", root: "ListVersionsResult")
        #expect(try listing.next(after: [])?.map(\.value) == [bytes(marker)])
    }

    @Test func aTruncatedListingMustAdvance() throws {
        let truncated = "<IsTruncated>true</IsTruncated>"
        let markers = "<NextKeyMarker>k</NextKeyMarker><NextVersionIdMarker>v</NextVersionIdMarker>"
        let versions = try page(truncated + markers, root: "ListVersionsResult")
        let next = try versions.next(after: []) ?? []
        #expect(S3Escaping.query(next) == "key-marker=k&version-id-marker=v")
        #expect(throws: S3ListingPage.Malformed.self) { try versions.next(after: next) }
        #expect(throws: S3ListingPage.Malformed.self) { try page(truncated).next(after: []) }
        let end = try page("<IsTruncated>false</IsTruncated>").next(after: [])
        #expect(end?.count == nil)
    }

    @Test(arguments: ["<Contents/>", "<Version><Key>a</Key></Version>"])
    func aRowNeedsItsIdentity(row: String) {
        #expect(throws: S3ListingPage.Malformed.self) { try page(row) }
    }

    @Test func partsAreNumberedAndListed() throws {
        let parts = [StoredPart(etag: "\"a\""), StoredPart(etag: "b", crc: "AAAAAA==")]
        var document = try XMLElement.parse(StoredPart.completion(of: parts))
        #expect(StoredPartsPage(document, after: 0).nextMarker == nil)
        let more = "<R><IsTruncated>true</IsTruncated><Part><PartNumber>10001</PartNumber><ETag>c</ETag></Part></R>"
        document.children += try XMLElement.parse(bytes(more)).children
        let listed = StoredPartsPage(document, after: 0)
        #expect(listed.rows.map(\.number) == [1, 2])
        #expect(listed.rows.map(\.part) == parts)
        #expect(listed.nextMarker == 2)
        #expect(StoredPartsPage(document, after: 2).nextMarker == nil)
    }
}
