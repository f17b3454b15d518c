/// What a client wants to see of a listing.
struct Page: CustomStringConvertible {
    enum Line {
        case object(etag: [UInt8], type: Int)
        case subdirectory
    }

    var isEventual: Bool
    var limit = 10_000
    /// Names before and after which nothing is wanted, if not empty; the other way round when the order is.
    var marker: [UInt8] = []
    var endMarker: [UInt8] = []
    var prefix: [UInt8] = []
    /// The last byte of one name, and in no other one: that is a subdirectory then.
    var delimiter: [UInt8] = []
    var isReversed = false

    /// Everything, or some part.
    static func some(of keys: [Key], isEventual: Bool, in world: World) -> Page {
        var page = Page(isEventual: isEventual)
        guard world.chance(0.3) else { return page }
        page.isReversed = world.chance(0.5)
        if world.chance(0.5) { page.limit = world.pick(1...2) }
        if world.chance(0.5) { page.marker = world.pick(keys).name }
        if world.chance(0.3) { page.endMarker = world.pick(keys).name }
        if world.chance(0.3) { page.prefix = Array(world.pick(keys).name.prefix(world.pick(1...2))) }
        if world.chance(0.3) { page.delimiter = world.pick(keys).name.suffix(1) }
        return page
    }

    /// Whether a name is shown as a subdirectory.
    func collapses(_ name: [UInt8]) -> Bool { name.dropFirst(prefix.count).contains(where: delimiter.contains) }

    /// Whether what it shows, or that it doesn't, says anything of a name.
    func tells(of name: [UInt8], _ shown: some Collection<[UInt8]>) -> Bool {
        func isBefore(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            isReversed ? right.lexicographicallyPrecedes(left) : left.lexicographicallyPrecedes(right)
        }
        guard name.starts(with: prefix), marker.isEmpty || isBefore(marker, name),
            endMarker.isEmpty || isBefore(name, endMarker)
        else { return false }
        guard shown.count == limit, let last = shown.max(by: isBefore) else { return shown.count <= limit }
        return !isBefore(last, name)
    }

    var description: String {
        func text(_ name: [UInt8]) -> String { String(decoding: name, as: UTF8.self) }
        let parts = [
            limit < 10_000 ? "\(limit) lines" : "", marker.isEmpty ? "" : "after \(text(marker))",
            endMarker.isEmpty ? "" : "up to \(text(endMarker))", prefix.isEmpty ? "" : "of \(text(prefix))*",
            delimiter.isEmpty ? "" : "divided by \(text(delimiter))", isReversed ? "backwards" : "",
        ].filter { !$0.isEmpty }
        return parts.isEmpty ? "all" : parts.joined(separator: " ")
    }
}
