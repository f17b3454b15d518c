import StorageWire

/// The way to the container that another one is synced to: what shows that the two belong together.
final class SyncLine {
    let destination: SyncDestination
    private let userKey: [UInt8]

    /// - Parameter userKey: `X-Container-Sync-Key`, which both containers have.
    init(to destination: SyncDestination, userKey: [UInt8]) {
        self.destination = destination
        self.userKey = userKey
    }

    /// A request for an object there that tells of something that happened here.
    func request(
        _ method: String, _ object: [UInt8], at timestamp: Timestamp, fields: [MetadataItem] = []
    ) -> OutboundRequest.Head {
        let path = destination.url.appending(object).path
        let time = SwiftTimestamp.header(timestamp.ticks)
        let proof: MetadataItem
        if let realm = destination.realm {
            let request = SyncSignature.Request(method: Array(method.utf8), path: path, timestamp: time)
            let signature = SyncSignature(signing: request, realm: realm, userKey: userKey, nonce: Self.nonce())
            proof = MetadataItem(name: Array("X-Container-Sync-Auth".utf8), value: signature.text)
        } else {
            proof = MetadataItem(name: Array("X-Container-Sync-Key".utf8), value: userKey)
        }
        let own = [MetadataItem(name: Array("X-Timestamp".utf8), value: time), proof]
        return OutboundRequest.Head(method: method, server: destination.url, path: path, fields: own + fields)
    }

    private static func nonce() -> [UInt8] {
        let digits = [UInt64.random(in: .min ... .max), .random(in: .min ... .max)].map { number in
            let text = String(number, radix: 16)
            return String(repeating: "0", count: 16 - text.utf8.count) + text
        }
        return Array(digits.joined().utf8)
    }
}
