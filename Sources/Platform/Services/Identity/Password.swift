import Access
internal import CCrypto
import Glibc

/// A password as it is kept: scrypt (RFC 7914), in the form of passlib that Keystone has too.
///
///     $scrypt$ln=15,r=8,p=1$salt$digest
enum Password {
    /// 2 to this power is what it costs: some 32 MiB and 60 ms.
    static let releasedCost = 15
    #if RINGFORT_DEVELOPMENT_BUILD
        /// Tests sign in many times, so their runners ask for a low cost. The packaged program has no such switch.
        static let cost = getenv("RINGFORT_TEST_CHEAP_PASSWORDS").map { String(cString: $0) } == "1" ? 8 : releasedCost
    #else
        static let cost = releasedCost
    #endif
    private static let (blockSize, lanes) = (8, 1)
    private static let digestLength = 32
    private static let mostMemory: UInt64 = 256 << 20
    /// Longer ones are refused when they are set.
    static let longest = 4096

    static func hash(_ password: String, cost: Int = Password.cost) throws(CryptographyError) -> String {
        let salt = try RandomBytes.make(16)
        let digest = try digest(password, salt, cost: cost, blockSize: blockSize, lanes: lanes)
        return "$scrypt$ln=\(cost),r=\(blockSize),p=\(lanes)$\(text(salt))$\(text(digest))"
    }

    static func isRight(_ password: String, for stored: String) -> Bool {
        let parts = stored.split(separator: "$")
        guard parts.count == 4, parts[0] == "scrypt", let salt = bytes(parts[2]), let expected = bytes(parts[3]) else {
            return false
        }
        let numbers = parts[1].split(separator: ",").compactMap { Int($0.drop { $0 != "=" }.dropFirst()) }
        guard numbers.count == 3, (1...24).contains(numbers[0]),
            let digest = try? digest(password, salt, cost: numbers[0], blockSize: numbers[1], lanes: numbers[2])
        else { return false }
        return digest.withUnsafeBytes { digest in expected.withUnsafeBytes { equalInConstantTime(digest, $0) } }
    }

    private static func digest(
        _ password: String, _ salt: [UInt8], cost: Int, blockSize: Int, lanes: Int
    ) throws(CryptographyError) -> [UInt8] {
        var digest = [UInt8](repeating: 0, count: digestLength)
        let isDone = EVP_PBE_scrypt(
            password, password.utf8.count, salt, salt.count, 1 << UInt64(cost), UInt64(clamping: blockSize),
            UInt64(clamping: lanes), mostMemory, &digest, digestLength)
        guard isDone == 1 else { throw .sealingFailed }
        return digest
    }

    /// Base64 with a dot for the plus, and without padding.
    private static func text(_ bytes: [UInt8]) -> String {
        String(decoding: ByteText.base64(bytes).filter { $0 != UInt8(ascii: "=") }, as: UTF8.self)
            .map { $0 == "+" ? "." : String($0) }.joined()
    }

    private static func bytes(_ text: Substring) -> [UInt8]? {
        let padding = repeatElement(UInt8(ascii: "="), count: (4 - text.utf8.count % 4) % 4)
        return ByteText.bytes(base64: text.utf8.map { $0 == UInt8(ascii: ".") ? UInt8(ascii: "+") : $0 } + padding)
    }
}
