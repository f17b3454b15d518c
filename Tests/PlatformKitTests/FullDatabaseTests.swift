import SQL
import Testing

@testable import PlatformKit
@testable import RemoteCalls

struct FullDatabaseTests {
    @Test(arguments: ["database or disk is full", "disk I/O error", "could not extend file: No space left on device"])
    func aCommandLearnsThatTheDiskIsFull(message: String) {
        let response = CallResponse(SQLFailure(kind: .other, message: message))
        #expect(response.message?.contains("disk is full") == true)
    }

    @Test func otherFailuresStayUnexpected() {
        #expect(Fault.fullDatabase(SQLFailure(kind: .other, message: "no such table: user")) == nil)
    }
}
