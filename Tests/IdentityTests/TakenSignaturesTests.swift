import PlatformKit
import Testing

@testable import Identity

struct TakenSignaturesTests {
    private var taken = TakenSignatures()

    private mutating func take(_ signature: String, of consumer: String = "one", now: Int64 = 0) -> UInt16? {
        do throws(Fault) { try taken.take(signature, of: consumer, until: now + 10, now: now) } catch {
            return error.status
        }
        return nil
    }

    @Test mutating func eachCountsOnce() {
        #expect(take("a") == nil)
        #expect(take("a") == 401)
        #expect(take("a", of: "two") == nil)
        #expect(take("b") == nil)
    }

    @Test mutating func oneConsumerCannotUseUpWhatOthersNeed() {
        for number in 0..<TakenSignatures.most { #expect(take("\(number)") == nil) }
        #expect(take("more") == 503)
        #expect(take("7") == 401, "also when there is no room")
        #expect(take("more", of: "two") == nil)
        #expect(take("more", now: 10) == 503, "they may still be shown")
        #expect(take("more", now: 11) == nil)
    }
}
