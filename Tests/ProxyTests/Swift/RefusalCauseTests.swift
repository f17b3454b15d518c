import StorageWire
import Testing

@testable import Proxy

struct RefusalCauseTests {
    @Test(arguments: StorageFailure.Reason.allCases.filter { $0 != .malformed })
    func aClientGetsTheCauseAndNoInternals(_ reason: StorageFailure.Reason) throws {
        let error = OperationError(StorageFailure(reason, "node-7")).forClient
        let text = String(decoding: try #require(error.text), as: UTF8.self)
        #expect(text.contains("node-7") == [.busy, .refused].contains(reason))
        #expect(error.kind == (reason == .full ? .full : .unavailable) && error.cause == nil)
    }

    @Test func aMessageForClientsTakesThePlaceOfTheDetail() {
        let error = OperationError(.unavailable, "Public.").caused(by: .storage(StorageFailure(.busy, "/a/path")))
        #expect(error.forClient.text == error.text && error.asOutage.text == error.text)
    }
}
