import Access
import Testing

struct MinIOSealingTests {
    private let password = "rootsecret"

    private func open(hex: String) throws -> String {
        let sealed = try #require(ByteText.bytes(hex: Array(hex.utf8)))
        return String(decoding: try MinIOSealing.open(sealed, password: password), as: UTF8.self)
    }

    @Test func opensWhatMCHasSent() throws {
        let sent: String =
            "6c90f335d719696136e9464ca9b62ec06fc8dc375cd7ce6119ad5a721a7cb517005abefc7bbfad51a47bc74d911d600598ef"
            + "cfb4e63a9640412333ed297e28693b5635102484c1146d4d2a7fc24dc2b0a426fcef62fb4a285d384cbb91ba6fbbbdca87d7"
            + "2c"
        #expect(try open(hex: sent) == #"{"secretKey":"annsecret","status":"enabled"}"#)
    }

    @Test func opensTheOtherAlgorithms() throws {
        let chaCha: String =
            "9e7d3f36dcd0f2bef06b9e7714b3d69bff1513c45b969761f99c4d47eab811d80199d15e77e67166bc61ad1dd84632f02fcf"
            + "3ec7620850bad2de5a1074e4"
        let pbkdf2: String =
            "5fafafc33f2acf273e71993cdcde6d1d40ffb538d037862bec5242e6a10f648f027e74cc3367bdeb10b4bb720e8c28a302f4"
            + "488c5a418d2b1a68701d077f"
        #expect(try open(hex: chaCha) == "hello")
        #expect(try open(hex: pbkdf2) == "hello")
    }

    @Test func fragmentsEndWithTheMessage() throws {
        for (length, fragments) in [(0, 1), (16_384, 1), (16_385, 2)] {
            let plain = [UInt8](repeating: 7, count: length)
            let sealed = try MinIOSealing.seal(plain, password: password, isQuick: plain.count.isMultiple(of: 2))
            #expect(sealed.count == 41 + length + 16 * fragments)
            #expect(try MinIOSealing.open(sealed, password: password) == plain)
        }
    }

    @Test func refusesAWrongPasswordAndABodyThatWasCutShort() throws {
        let sealed = try MinIOSealing.seal([UInt8](repeating: 7, count: 20_000), password: password)
        #expect(throws: CryptographyError.openingFailed) { try MinIOSealing.open(sealed, password: "another") }
        for length in [0, 41, 41 + 16_400, 41 + 16_401] {
            let part = Array(sealed.prefix(length))
            #expect(throws: CryptographyError.openingFailed) { try MinIOSealing.open(part, password: password) }
        }
    }
}
