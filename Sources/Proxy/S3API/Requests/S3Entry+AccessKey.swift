import Access
package import HTTPServer
import NIOCore
import Proxy

/// Finds the access key before the signature is verified, since another node may have to be asked for its secret.
extension S3Entry {
    /// Digits of an access key that the identity service makes.
    private static let keyLength = 32

    /// The one that a request says to be signed with, if it is of the identity service or a `ProjectKey`.
    package static func accessKey(of head: RequestHead) -> [UInt8]? {
        if head.contains(.authorization) {
            return head.withFirst(.authorization) { value -> [UInt8]? in
                guard let value else { return nil }
                return readKey(in: value, behind: "AWS4-HMAC-SHA256 Credential=", before: UInt8(ascii: "/"))
                    ?? readKey(in: value, behind: "AWS ", before: UInt8(ascii: ":"))
            }
        }
        guard isMeant(by: head) else { return nil }
        let parameters = (try? QueryParameters(head)) ?? QueryParameters()
        var key = parameters.all(from: "awsaccesskeyid").first?.value ?? []
        if let credential = parameters.all(from: "x-amz-credential").first?.value {
            key = Array(credential.prefix { $0 != UInt8(ascii: "/") })
        }
        return isKey(key) ? key : nil
    }

    private static func readKey(in value: UnsafeRawBufferPointer, behind start: StaticString, before end: UInt8)
        -> [UInt8]?
    {
        let length = start.utf8CodeUnitCount
        guard value.count > length + keyLength, UnsafeRawBufferPointer(rebasing: value[..<length]).equals(start),
            let stop = value[length...length + keyLength].firstIndex(of: end)
        else { return nil }
        let key = UnsafeRawBufferPointer(rebasing: value[length..<stop])
        return isKey(key) ? Array(key) : nil
    }

    private static func isKey(_ text: some Collection<UInt8>) -> Bool {
        text.count == keyLength && text.allSatisfy { ASCII.hexValue($0) != nil } || ProjectKey.isID(text)
    }
}
