import Access
import HTTPServer
import NIOCore

/// Tokens and key pairs of OpenStack's identity service, when it runs on another node: that is asked before the request begins.
extension Gateway {
    /// Digits of an access key that it makes.
    private static let keyLength = 32

    /// What has to be asked; `nil` for nearly all requests.
    func question(of head: RequestHead) -> IdentityQuestion? {
        guard let provider = users.distantIdentity else { return nil }
        let now = now()
        for header in [KnownHeader.authToken, .storageToken, .serviceToken] where head.contains(header) {
            if let token = Self.token(header, of: head), !provider.knows(.token(token), now: now) {
                return .token(token)
            }
        }
        if let pair = Self.tokenPair(of: head), provider.verify(pair.user, now: now) == nil,
            !provider.knows(.token(pair.text), now: now)
        {
            return .token(pair.text)
        }
        guard let key = Self.accessKey(of: head), !provider.knows(.accessKey(key), now: now) else { return nil }
        // An imported key may look like one of the identity service, and works without it.
        return users.users(now: now) { $0.signer(key) == nil } ? .accessKey(key) : nil
    }

    /// Those of a service and of the user whom it works for, if both are of the identity service.
    static func tokenPair(of head: RequestHead) -> TokenPair? {
        guard head.contains(.serviceToken), let service = token(.serviceToken, of: head) else { return nil }
        return token(.authToken, of: head).map { TokenPair(user: $0, service: service) }
    }

    private static func token(_ header: KnownHeader, of head: RequestHead) -> [UInt8]? {
        head.withFirst(header) { value in value.flatMap { UserDirectory.isOfIdentityService($0) ? Array($0) : nil } }
    }

    /// The one that a request says to be signed with, if it is of the identity service.
    static func accessKey(of head: RequestHead) -> [UInt8]? {
        if head.contains(.authorization) {
            return head.withFirst(.authorization) { value -> [UInt8]? in
                guard let value else { return nil }
                return readKey(in: value, behind: "AWS4-HMAC-SHA256 Credential=", before: UInt8(ascii: "/"))
                    ?? readKey(in: value, behind: "AWS ", before: UInt8(ascii: ":"))
            }
        }
        guard S3Entry.isMeant(by: head) else { return nil }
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
        guard value.count > length + keyLength, value[length + keyLength] == end,
            UnsafeRawBufferPointer(rebasing: value[..<length]).equals(start)
        else { return nil }
        let key = UnsafeRawBufferPointer(rebasing: value[length..<length + keyLength])
        return isKey(key) ? Array(key) : nil
    }

    private static func isKey(_ text: some Collection<UInt8>) -> Bool {
        text.count == keyLength && text.allSatisfy { ASCII.hexValue($0) != nil }
    }
}
