import HTTPServer

/// How clients reach this server.
extension GatewayRequest {
    /// Whether nobody can read along between the client and whoever ends its connection: this server, or a proxy before it that says so.
    var isEncrypted: Bool {
        exchange.isEncrypted
            || head.value(of: "x-forwarded-proto")?.equals("https") ?? false && exchange.trustsForwardedScheme
    }

    /// `https://storage.example.com:8080`, as the client knows it.
    var baseURL: [UInt8] { Array((isEncrypted ? "https://" : "http://").utf8) + (head.host ?? Array("localhost".utf8)) }

    /// Where an object is for the S3 API, with the bucket where this client names it: in the host or in the path.
    func url(ofBucket bucket: [UInt8], key: [UInt8]) -> [UInt8] {
        let slash = [UInt8(ascii: "/")]
        let place = head.host.flatMap { loop.settings?.bucketDomains?.place(of: $0) }
        let path = place?.bucket == nil ? slash + bucket : []
        return baseURL + path + slash + PercentEncoding.encoded(key)
    }
}
