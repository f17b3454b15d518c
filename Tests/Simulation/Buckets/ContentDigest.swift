import Access
import NIOCore
import Proxy

/// The MD5 of a body, as headers have it.
enum ContentDigest {
    static func hex(of body: [UInt8]) -> [UInt8] { ByteText.hex(md5(body)) }

    static func base64(of body: [UInt8]) -> [UInt8] { ByteText.base64(md5(body)) }

    static func md5(_ body: [UInt8]) -> [UInt8] {
        let digest = BodyDigest()
        digest.update(ByteBuffer(bytes: body))
        return digest.finish()
    }
}
