import Access
import Proxy
import S3Protocol

/// What a handler returns: the content of the response's `…Result` element.
struct IAMResult {
    let write: (inout XMLWriter) -> Void

    static var empty: IAMResult { IAMResult { _ in } }

    /// The page of a list that the form asks for.
    static func list<Item>(
        _ name: String, _ items: [Item], _ form: IAMForm, by key: (Item) -> [UInt8],
        _ write: @escaping (inout XMLWriter, Item) -> Void
    ) throws(IAMError) -> IAMResult {
        let page = try IAMPage(of: items, form, by: key)
        return IAMResult { xml in
            xml.addMembers(name, page.items, write)
            page.addEnd(to: &xml)
        }
    }

    static func list(_ name: String, _ entries: [UserFile.User], _ form: IAMForm) throws(IAMError) -> IAMResult {
        try list(name, entries, form, by: \.shortName) { $0.addFields(of: $1) }
    }
}

/// The items that `Marker` and `MaxItems` select, sorted by name without regard to case.
struct IAMPage<Item> {
    private static var defaultSize: UInt64 { 100 }

    let items: [Item]
    private let nextMarker: [UInt8]?

    init(of all: [Item], _ form: IAMForm, by key: (Item) -> [UInt8]) throws(IAMError) {
        func precedes(_ left: [UInt8], _ right: [UInt8]) -> Bool {
            let (lower, other) = (left.map(ASCII.lower), right.map(ASCII.lower))
            return lower == other ? left.lexicographicallyPrecedes(right) : lower.lexicographicallyPrecedes(other)
        }
        let limit = Int(try form.number("MaxItems", in: 1...1000) ?? Self.defaultSize)
        var rest = all.sorted { precedes(key($0), key($1)) }
        if let marker = form.optional("Marker") { rest = rest.filter { precedes(marker, key($0)) } }
        items = Array(rest.prefix(limit))
        nextMarker = rest.count > limit ? key(rest[limit - 1]) : nil
    }

    func addEnd(to xml: inout XMLWriter) {
        xml.add("IsTruncated", nextMarker != nil)
        if let nextMarker { xml.add("Marker", nextMarker) }
    }
}

extension XMLWriter {
    mutating func addMembers<Item>(_ name: String, _ items: [Item], _ write: (inout XMLWriter, Item) -> Void) {
        add(named: name) { xml in
            for item in items { xml.add("member") { write(&$0, item) } }
        }
    }

    mutating func add(_ principal: UserFile.User) { add(named: principal.kind.noun) { $0.addFields(of: principal) } }

    mutating func addFields(of principal: UserFile.User) {
        add("Path", principal.path)
        add(principal.kind.field, principal.shortName)
        add(principal.kind.noun + "Id", principal.id)
        add("Arn", principal.arn)
        add("CreateDate", SwiftTimestamp.s3(principal.created))
        guard let terms = principal.terms else { return }
        add("AssumeRolePolicyDocument", PercentEncoding.encoded(terms.trust))
        add("MaxSessionDuration", terms.longestSession)
        if !terms.description.isEmpty { add("Description", terms.description) }
    }
}
