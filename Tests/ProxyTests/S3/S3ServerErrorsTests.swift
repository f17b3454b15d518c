import HTTPServer
import S3Protocol
import Testing

@testable import Proxy
@testable import S3API

@Suite struct S3ServerErrorsTests {
    @Test func refusalsBecomeErrorsThatSDKsRetry() {
        let timeout = S3Error(refusal: .requestTimeout, reason: "")
        #expect(timeout.code.rawValue == "RequestTimeout" && timeout.status == 400)
        let busy = S3Error(refusal: .serviceUnavailable, reason: "")
        #expect(busy.code.rawValue == "SlowDown" && busy.status == 503)
    }
}
