import Testing

@testable import S3Protocol

@Suite struct S3ErrorTests {
    @Test(arguments: S3ErrorCode.allCases)
    func hasAnErrorStatusAndASentence(code: S3ErrorCode) {
        #expect((400...507).contains(code.status))
        #expect(code.message.last == "." || code.message.allSatisfy { $0.isLetter || $0.isNumber || " -".contains($0) })
    }

    @Test func statusesThatClientsRelyOn() {
        #expect(S3Error(.noSuchKey).status == 404)
        #expect(S3Error(.bucketAlreadyOwnedByYou).status == 409)
        #expect(S3Error(.invalidRange).status == 416)
        #expect(S3Error(.slowDown).status == 503)
    }
}
