package import NIOCore

/// Downloads for imports. Calls block.
package protocol ImageDownloads: Sendable {
    /// Whether the text is a URL that can be requested.
    func isAddress(_ text: String) -> Bool

    /// Requests a URL, and throws a `Fault` unless the response has status 200.
    ///
    /// - Parameter take: gets the announced length, and a function that returns the body piece by piece, and `nil`
    ///   after the last piece. That function throws a `Fault` if the download breaks.
    func download<Result>(
        _ request: ImageDownload,
        _ take: (_ length: Int64?, _ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result
}

/// What to download.
package struct ImageDownload: Sendable {
    package let address: String
    /// Sent as `X-Auth-Token`, but not after a redirect.
    package var token: String?
    /// True if the catalog or the operator chose the URL, and not a user. It may then be in any network.
    package var isFromCatalog: Bool
    /// True if no checksum will show that the download is complete.
    package var confirmsEnd: Bool
    /// For the whole download.
    package var timeout: Duration?

    package init(
        address: String, token: String? = nil, isFromCatalog: Bool = false, confirmsEnd: Bool = false,
        timeout: Duration? = nil
    ) {
        self.address = address
        self.token = token
        self.isFromCatalog = isFromCatalog
        self.confirmsEnd = confirmsEnd
        self.timeout = timeout
    }
}

extension ImageDownloads {
    /// Downloads a small document. Returns `nil` if it has more than `maxBytes`.
    package func document(_ request: ImageDownload, maxBytes: Int) throws -> [UInt8]? {
        try download(request) { _, next in
            var bytes: [UInt8] = []
            while let chunk = try next() {
                bytes += chunk.readableBytesView
                guard bytes.count <= maxBytes else { return nil }
            }
            return bytes
        }
    }
}
