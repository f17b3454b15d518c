import HTTPServer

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

/// The microversions that a service speaks. Its requests, views and routes say what each has changed.
package struct Microversions: Sendable {
    /// What the header calls the service: `compute`.
    private let service: String
    package let known: ClosedRange<Microversion>
    /// A header of its own that older clients name the version in.
    private let oldHeader: StaticString?

    private static let header: StaticString = "OpenStack-API-Version"

    package init(
        of service: String, _ known: ClosedRange<Microversion>, oldHeader: StaticString? = nil
    ) {
        self.service = service
        self.known = known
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

    /// What tells a client how it was understood.
    func headers(_ version: Microversion) -> [(name: String, value: String)] {
        let own = oldHeader.map { [(name: "\($0)", value: "\(version)")] } ?? []
        let all = [(name: "\(Self.header)", value: "\(service) \(version)")] + own
        return all + [(name: "Vary", value: all.map(\.name).joined(separator: ", "))]
    }
}
