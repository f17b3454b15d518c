import HTTPServer
package import JSON

/// A small step of a service's API, which a client names in a header of each request: `3.59`.
package struct Microversion: Comparable, Hashable, Sendable, CustomStringConvertible {
    package let major: Int
    package let minor: Int

    package init(_ major: Int, _ minor: Int) {
        self.major = major
        self.minor = minor
    }

    /// `nil` for a text that is none.
    init?(_ text: some StringProtocol) {
        let numbers = text.split(separator: ".", omittingEmptySubsequences: false).compactMap { part -> Int? in
            let isNumber = (1...6).contains(part.utf8.count) && part.utf8.allSatisfy { $0 &- 48 < 10 }
            return isNumber && (part == "0" || !part.hasPrefix("0")) ? Int(part) : nil
        }
        guard numbers.count == 2, text.utf8.count(where: { $0 == UInt8(ascii: ".") }) == 1 else { return nil }
        self.init(numbers[0], numbers[1])
    }

    package var description: String { "\(major).\(minor)" }

    package static func < (left: Microversion, right: Microversion) -> Bool {
        (left.major, left.minor) < (right.major, right.minor)
    }
}

/// The microversions that a service speaks, and what its documents were like in older ones.
///
/// Handlers know the newest one alone. What an older client sends is brought up to it, change by change, and the answer back down:
///
///     Microversions(
///         of: "volume", Microversion(3, 0)...Microversion(3, 71),
///         [.adds("user_id", to: "backup", "backups", in: Microversion(3, 56))])
package struct Microversions: Sendable {
    /// What a microversion has changed in the documents of one kind.
    package struct Change: Sendable {
        let version: Microversion
        /// The members of a body that hold one such document, or a list of them.
        let names: Set<String>
        let request: @Sendable (JSONValue) throws(Fault) -> JSONValue
        let reply: @Sendable (JSONValue) -> JSONValue

        /// - Parameters:
        ///   - version: the first one that has it.
        ///   - names: what the documents are called in bodies: `backup`, `backups`.
        ///   - request: turns one that an older client has sent into what this version takes.
        ///   - reply: turns one of this version into what older clients know.
        package init(
            in version: Microversion, of names: Set<String>,
            request: @escaping @Sendable (JSONValue) throws(Fault) -> JSONValue = { value throws(Fault) in value },
            reply: @escaping @Sendable (JSONValue) -> JSONValue = { $0 }
        ) {
            self.version = version
            self.names = names
            self.request = request
            self.reply = reply
        }

        /// A member that there was not before: older clients are not shown it, and can't send it.
        package static func adds(_ member: String, to names: String..., in version: Microversion) -> Change {
            Change(in: version, of: Set(names)) { document throws(Fault) in
                guard document[member] == nil else {
                    throw .invalid("Additional properties are not allowed ('\(member)' was unexpected)")
                }
                return document
            } reply: { document in
                document.members.map { .object($0.filter { $0.name != member }) } ?? document
            }
        }

        fileprivate func apply<Failure: Error>(
            to body: JSONValue, _ convert: (JSONValue) throws(Failure) -> JSONValue
        ) throws(Failure) -> JSONValue {
            guard var members = body.members else { return body }
            for (index, member) in members.enumerated() where names.contains(member.name) {
                guard let list = member.value.array else {
                    members[index] = JSONMember(member.name, try convert(member.value))
                    continue
                }
                var converted: [JSONValue] = []
                for document in list { converted.append(try convert(document)) }
                members[index] = JSONMember(member.name, .array(converted))
            }
            return .object(members)
        }
    }

    /// What the header calls the service: `compute`.
    private let service: String
    package let known: ClosedRange<Microversion>
    /// Oldest first.
    private let changes: [Change]
    /// A header of its own that older clients name the version in.
    private let oldHeader: StaticString?

    private static let header: StaticString = "OpenStack-API-Version"

    package init(
        of service: String, _ known: ClosedRange<Microversion>, _ changes: [Change], oldHeader: StaticString? = nil
    ) {
        self.service = service
        self.known = known
        self.changes = changes.sorted { $0.version < $1.version }
        self.oldHeader = oldHeader
    }

    /// The one that a request is to be understood by: the oldest where it names none.
    func asked(by head: RequestHead) throws(Fault) -> Microversion {
        // One header for all services: `compute 2.67, volume 3.5`.
        // Gophercloud names the service by its type in the catalog, `volumev3`, which Cinder accepts.
        let names = [service, "\(service)v\(known.lowerBound.major)"]
        let named = (head.string(Self.header) ?? "").split(separator: ",").map { $0.split(separator: " ") }
            .first { names.contains($0.first?.lowercased() ?? "") }?.dropFirst().joined(separator: " ")
        guard let text = named ?? oldHeader.flatMap({ head.string($0) }) else { return known.lowerBound }
        if text.lowercased() == "latest" { return known.upperBound }
        guard let version = Microversion(text) else {
            throw .invalid("API Version String \(text) is of invalid format. Must be of format MajorNum.MinorNum.")
        }
        guard known.contains(version) else {
            throw Fault(
                406,
                "Version \(version) is not supported by the API. Minimum is \(known.lowerBound) and maximum is \(known.upperBound)."
            )
        }
        return version
    }

    /// What a client of this version has sent, as the newest one has it.
    func upgraded(_ body: JSONValue, from version: Microversion) throws(Fault) -> JSONValue {
        var body = body
        for change in changes where change.version > version { body = try change.apply(to: body, change.request) }
        return body
    }

    /// An answer of the newest version, as this one has it.
    func downgraded(_ body: JSONValue, to version: Microversion) -> JSONValue {
        changes.reversed().filter { $0.version > version }.reduce(body) { $1.apply(to: $0, $1.reply) }
    }

    /// What tells a client how it was understood.
    func headers(_ version: Microversion) -> [(name: String, value: String)] {
        let own = oldHeader.map { [(name: "\($0)", value: "\(version)")] } ?? []
        let all = [(name: "\(Self.header)", value: "\(service) \(version)")] + own
        return all + [(name: "Vary", value: all.map(\.name).joined(separator: ", "))]
    }
}
