import PlatformKit
import Testing

struct RequestTargetTests {
    @Test func signIsNoDigitOfAnEscape() {
        #expect(RequestTarget.decoded("a%+9b%-0%41", plusIsBlank: false) == "a%+9b%-0A")
        #expect(RequestTarget.decoded("a%+9b", plusIsBlank: true) == "a% 9b")
    }
}
