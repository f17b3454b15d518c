import HTTPServer
import NIOCore
import Proxy
import S3Protocol
import StorageWire

extension LifecycleRules {
    /// Tells when an object goes (`x-amz-expiration`), if it does.
    func announce(_ item: Item, tags: TagSet, in headers: inout ResponseHeaders) {
        guard let (date, rule) = expiration(of: item, tags: tags) else { return }
        let time = HTTPDate.text(Int(clamping: date))
        let value = Array("expiry-date=\"".utf8) + time + Array("\", rule-id=\"".utf8) + rule + [UInt8(ascii: "\"")]
        headers.append(MetadataItem(name: Array("x-amz-expiration".utf8), value: value))
    }

    /// Tells when an upload in parts is given up, if it is.
    func announce(uploadOf key: [UInt8], begun: Timestamp, in headers: inout ResponseHeaders) {
        guard let (date, rule) = abortion(of: key, begun: begun.seconds) else { return }
        let time = HTTPDate.text(Int(clamping: date))
        headers.append("x-amz-abort-date", bytes: time)
        headers.append(MetadataItem(name: Array("x-amz-abort-rule-id".utf8), value: rule))
    }
}
