/// Requests and bytes a second; `nil` where there is no limit.
package struct TrafficLimit: Equatable, Sendable {
    package var requests: Int?
    package var bytes: Int?

    package static let requestRates = 1...10_000_000
    package static let byteRates = (64 << 10)...(1 << 40)
    /// The metadata in which a bucket's owner sets it.
    package static let requestsHeader: StaticString = "X-Container-Meta-Rate-Limit-Requests"
    package static let bytesHeader: StaticString = "X-Container-Meta-Rate-Limit-Bytes"

    /// A rate outside its range is no limit.
    package init(requests: Int? = nil, bytes: Int? = nil) {
        self.requests = requests.flatMap { Self.requestRates.contains($0) ? $0 : nil }
        self.bytes = bytes.flatMap { Self.byteRates.contains($0) ? $0 : nil }
    }

    /// `nil` for anything that `stored` does not produce.
    package init?(stored text: String) {
        let rates = text.split(separator: ",").map { Int($0) }
        guard rates.count == 2 else { return nil }
        self.init(requests: rates[0], bytes: rates[1])
        guard stored == text else { return nil }
    }

    /// As the cluster map has it: `REQUESTS,BYTES`, with 0 for no limit. Empty without any.
    package var stored: String { isEmpty ? "" : "\(requests ?? 0),\(bytes ?? 0)" }

    package var isEmpty: Bool { requests == nil && bytes == nil }
}
