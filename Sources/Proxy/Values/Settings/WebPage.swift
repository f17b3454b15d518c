/// An address of the web that a request can be sent to, such as `https://host/a?b=c`.
struct WebPage: Hashable, Sendable {
    /// Its path does not count.
    let place: StoreURL
    /// With the query, as it was typed.
    let path: [UInt8]

    /// `nil` for anything else, and for what has a fragment.
    init?(_ text: some Collection<UInt8>) {
        let text = Array(text)
        let start = text.firstIndex(of: UInt8(ascii: ":")).map { $0 + 3 } ?? text.count
        let end = text.dropFirst(start).firstIndex { "/?#".utf8.contains($0) } ?? text.count
        let rest = text[end...]
        guard let place = try? StoreURL(text[..<end] + Array("/-".utf8)), !rest.contains(UInt8(ascii: "#")),
            rest.allSatisfy({ 33..<127 ~= $0 })
        else { return nil }
        self.place = place
        path = (rest.first == UInt8(ascii: "/") ? [] : [UInt8(ascii: "/")]) + rest
    }
}
