import Cryptography
import Encoding
import PlatformKit

/// The administrator's password reaches a guest only on its config drive, which is written anew at each start.
extension Server {
    /// For a request that chooses none.
    static func randomPassword() -> String {
        let letters = Array("23456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz")
        return String((0..<16).compactMap { _ in letters.randomElement() })
    }

    /// Empties `adminPass`. A server with a config drive keeps the password encrypted.
    mutating func encryptPassword(with box: SealedBox) throws {
        guard let password = adminPass.take(), hasConfigDrive else { return }
        let encrypted = try box.seal(Array(password.utf8), context: Array(id.text.utf8))
        encryptedAdminPass = String(decoding: ByteText.base64(encrypted), as: UTF8.self)
    }

    func password(with box: SealedBox) throws -> String? {
        guard adminPass == nil, let encryptedAdminPass else { return adminPass }
        guard let bytes = ByteText.bytes(base64: Array(encryptedAdminPass.utf8)),
            let password = try? box.open(bytes, context: Array(id.text.utf8))
        else { throw Fault(500, "The server's stored password cannot be decrypted.") }
        return String(decoding: password, as: UTF8.self)
    }
}
