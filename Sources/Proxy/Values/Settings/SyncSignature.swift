import Access

/// What a store shows to another one when it brings an object of a synced container: `X-Container-Sync-Auth: realm nonce code`.
///
/// The code is the HMAC-SHA1 of the request, by the key that the operators share; the key of the containers is in what is signed.
package struct SyncSignature: Equatable {
    package var realm: [UInt8]
    var nonce: [UInt8]
    /// 20 bytes.
    var code: [UInt8]

    /// What is signed of a request.
    package struct Request {
        var method: [UInt8]
        /// Percent-encoded, without the query.
        var path: [UInt8]
        /// Value of `X-Timestamp`.
        var timestamp: [UInt8]

        package init(method: [UInt8], path: [UInt8], timestamp: [UInt8]) {
            self.method = method
            self.path = path
            self.timestamp = timestamp
        }

        fileprivate func message(_ nonce: [UInt8], _ userKey: [UInt8]) -> [UInt8] {
            Array([method, path, timestamp, nonce, userKey].joined(separator: [UInt8(ascii: "\n")]))
        }
    }

    /// `nil` for what is no such value.
    package init?(_ text: [UInt8]) {
        let words = text.split(whereSeparator: ASCII.isBlank)
        guard words.count == 3, let code = ByteText.bytes(hex: words[2]) else { return nil }
        realm = Array(words[0])
        nonce = Array(words[1])
        self.code = code
    }

    init(signing request: Request, realm: SyncSettings.Realm, userKey: [UInt8], nonce: [UInt8]) {
        self.realm = Array(realm.name.utf8)
        self.nonce = nonce
        code = KeyedDigest.sha1.code(of: request.message(nonce, userKey), key: realm.key)
    }

    package func isValid(for request: Request, in realm: SyncSettings.Realm, userKey: [UInt8]) -> Bool {
        let message = request.message(nonce, userKey)
        let isOfFirst = KeyedDigest.sha1.verify(code, of: message, key: realm.key)
        return isOfFirst || realm.secondKey.map { KeyedDigest.sha1.verify(code, of: message, key: $0) } ?? false
    }

    var text: [UInt8] {
        Array([realm, nonce, ByteText.hex(code)].joined(separator: [UInt8(ascii: " ")]))
    }
}
