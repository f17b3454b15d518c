import Testing

@testable import S3Protocol

@Suite struct EncodedWordsTests {
    @Test(arguments: [
        ("=?UTF-8?B?YWJj?=", "abc"), ("=?utf-8?q?Zo=c3=ab_1?=", "Zoë 1"), ("=?ISO-8859-1?Q?=E9?=", "é"),
        ("=?UTF-8?Q?a?= =?UTF-8?B?w6k=?=", "aé"),
    ])
    func decodes(value: String, text: String) {
        #expect(EncodedWords.decoded(Array(value.utf8)) == Array(text.utf8))
    }

    @Test(arguments: [
        "plain", "=?", "=?UTF-8?B?=GGG?=", "=?UTF-8?Q?=4?=", "=?KOI8-R?Q?a?=", "=?UTF-8?Q?=FF?=", "=?UTF-8?Q?a=0Ab?=",
        "=?UTF-8?Q?_a?=", "=?UTF-8?Q?a?= b", "=?UTF-8?Q?=3D=3Fx?=",
    ])
    func keepsWhatItCannotDecodeSafely(value: String) {
        #expect(EncodedWords.decoded(Array(value.utf8)) == Array(value.utf8))
    }

    @Test func encodesOnlyTextOutsideASCII() {
        #expect(EncodedWords.encoded(Array("é _?".utf8)) == Array("=?UTF-8?Q?=C3=A9_=5F=3F?=".utf8))
        #expect(EncodedWords.encoded(Array("a _?".utf8)) == Array("a _?".utf8))
        #expect(EncodedWords.encoded([0xE9]) == [0xE9])
    }
}
