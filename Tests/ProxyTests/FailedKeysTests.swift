import Testing

@testable import Proxy

struct FailedKeysTests {
    @Test func aKeyCountsUntilItSucceedsOrAWholeScanMissesIt() {
        var failed = FailedKeys()
        for key in UInt8(97)...99 { failed.note([key], "refused") }
        failed.note([97], nil)
        failed.beginScan()
        failed.note([99], "too large")
        #expect(failed.count == 2)
        failed.endScan()
        #expect(failed.count == 1 && failed.example == #""c": too large"#)
    }

    @Test func theCountIsBounded() {
        var failed = FailedKeys()
        for number in 0...FailedKeys.maxCount { failed.note(Array("\(number)".utf8), "refused") }
        #expect(failed.count == FailedKeys.maxCount)
        failed.note(Array("0".utf8), nil)
        #expect(failed.count == FailedKeys.maxCount - 1)
    }
}
