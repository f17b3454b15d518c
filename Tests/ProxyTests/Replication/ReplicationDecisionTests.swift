import NIOCore
import Testing

@testable import Proxy

@Suite struct ReplicationDecisionTests {
    private func at(_ seconds: Int64) -> NIODeadline { .uptimeNanoseconds(0) + .seconds(seconds) }
    private let down = ReplicationFailure(.unavailable, "down")
    private let denied = ReplicationFailure(.refused, "denied")

    @Test func onlyARefusalThatCannotChangeIsFinal() {
        func isFinal(_ status: Int, _ code: String) -> Bool {
            ReplicationFailure(status: status, body: Array("<Error><Code>\(code)</Code></Error>".utf8)).isFinal
        }
        #expect(isFinal(400, "MetadataTooLarge"))
        #expect(isFinal(400, "EntityTooLarge"))
        #expect(!isFinal(403, "AccessDenied"))
        #expect(!isFinal(503, "EntityTooLarge"))
        let quota = "<Error><Code>EntityTooLarge</Code><Message>Upload exceeds quota.</Message></Error>"
        #expect(!ReplicationFailure(status: 400, body: Array(quota.utf8)).isFinal)
    }

    @Test func aDestinationBacksOffUpToAMinute() {
        var (schedule, now, waits) = (RetrySchedule(), Int64(1), [Int64]())
        for _ in 0..<8 {
            // Keys that were running together count once.
            for key: UInt8 in 0..<8 { schedule.fail([key], down, now: at(now)) }
            let began = now
            while !schedule.allows(at: at(now)) { now += 1 }
            waits.append(now - began)
        }
        #expect(waits == [1, 2, 4, 8, 16, 32, 60, 60])
        schedule.succeed([0])
        #expect(schedule.problem.isEmpty)
    }

    @Test func aRefusedKeyBacksOffAloneUntilThereAreTooMany() {
        var schedule = RetrySchedule()
        schedule.fail(Array("a\n".utf8), denied, now: at(1))
        #expect(schedule.allows(at: at(1)) && schedule.allows([98], at: at(1)))
        #expect(!schedule.allows(Array("a\n".utf8), at: at(1)))
        schedule.succeed([98])
        #expect(schedule.problem == #""a\n": denied"#)
        for number in 0..<RetrySchedule.maxKeys { schedule.fail(Array("\(number)".utf8), denied, now: at(1)) }
        #expect(!schedule.allows(at: at(1)) && schedule.refusedKeys == RetrySchedule.maxKeys)
    }

    @Test(arguments: [
        (403, "AccessDenied", false), (400, "MetadataTooLarge", false), (501, "NotImplemented", false),
        (403, "InvalidAccessKeyId", true), (404, "NoSuchBucket", true), (507, "XMinioStorageFull", true),
        (503, "SlowDown", true), (429, "", true), (301, "PermanentRedirect", true),
    ])
    func anErrorConcernsTheObjectOrTheDestination(status: Int, code: String, isGeneral: Bool) {
        let body = "<Error><Code>\(code)</Code><AWSAccessKeyId>AKIA</AWSAccessKeyId></Error>"
        let failure = ReplicationFailure(status: status, body: Array(body.utf8))
        #expect(failure.kind == (isGeneral ? .unavailable : .refused))
        #expect(failure.code == code && !failure.description.contains("AKIA"))
    }

    private func layout(_ mebibytes: [Int64], wasMultipart: Bool) -> (sizes: [Int], isMultipart: Bool, hasMD5: Bool) {
        let etag = [UInt8](repeating: UInt8(ascii: "a"), count: 32)
        let segments = mebibytes.map {
            Segment(.object(SegmentObject(container: [], object: [], etag: etag, size: $0 << 20)))
        }
        let layout = PartLayout(segments: segments, wasMultipart: wasMultipart)
        return (
            layout.parts.map { $0.range.count >> 20 }, layout.isMultipart, layout.parts.allSatisfy { $0.md5 != nil }
        )
    }

    @Test func partsStayWhereS3AllowsThem() {
        #expect(layout([0], wasMultipart: false) == ([0], false, true))
        #expect(layout([900], wasMultipart: false) == ([900], false, true))
        #expect(layout([1], wasMultipart: true) == ([1], true, true))
        #expect(layout([5, 8, 1], wasMultipart: true) == ([5, 8, 1], true, true))
        #expect(layout([], wasMultipart: false) == ([0], false, false))
        #expect(layout([1, 1], wasMultipart: true) == ([2], false, false))
        #expect(layout([100, 30], wasMultipart: false) == ([64, 64, 2], true, false))
        #expect(layout([5 << 20], wasMultipart: false).sizes.count == 10_000)
    }

    @Test func aVersionIsCompletedWhenEveryDestinationThatWantsItHasIt() {
        #expect(StatusUpdate.status(of: [.copied, .sending]) == .pending)
        #expect(StatusUpdate.status(of: [.copied, .skipped]) == .completed)
        #expect(StatusUpdate.status(of: [.copied, .failed]) == .failed)
        #expect(StatusUpdate.status(of: [.skipped]) == nil)
    }

    @Test(arguments: ["ftp://h", "h:9000", "https://key:secret@h", "https://h/bucket", "https://h?secret", "https://"])
    func aRemoteIsOnlyAnEndpoint(url: String) {
        let error = #expect(throws: SettingError.self) {
            try Remote(name: "r", url: url, region: "us-east-1", accounts: nil, allowsUnencrypted: false)
        }
        #expect(error?.description.contains("secret") == false)
    }
}
