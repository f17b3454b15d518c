import PlatformKit

extension Dialect {
    /// Gnocchi writes times with a zone. Aodh's fields name their own format.
    static let metering = Dialect { dialect in
        dialect.timeFormat = .shortestWithOffset
        dialect.fault = { .input($0.path.isEmpty ? $0.reason : "\($0.field): \($0.reason)") }
    }
}

// Rows and series hold the microseconds of a `Moment` as an `Int`. Granularities are whole seconds.
extension Int {
    static let second = Int(Moment.second)
    static let hour = 3600 * second
    static let day = 24 * hour
}

extension Moment {
    init(time: Int) { self.init(Int64(time)) }
}

extension World {
    /// The present, as rows and series hold it.
    var time: Int { Int(now) }
}

extension FieldOption {
    static let name = bytes(1...255)
    static let shortText = bytes(0...255)

    /// Limits the length in UTF-8.
    static func bytes(_ range: ClosedRange<Int>) -> Self {
        let reason = "It must have \(range.lowerBound) to \(range.upperBound) bytes."
        return [length(range), require(String.self, reason) { range.contains($0.utf8.count) }]
    }
}

extension Fault {
    static func input(_ reason: String) -> Fault { .invalid("Invalid input: \(reason)") }

    /// Gnocchi's client picks its exception by this wording.
    static func absent(_ kind: String, _ id: String, status: UInt16 = 404) -> Fault {
        Fault(status, "\(kind) \(id.prefix(255)) does not exist")
    }
}

extension Call {
    /// The header that names what the request has created.
    func location(_ path: String...) -> (name: String, value: String) {
        ("Location", base + path.map { "/" + RequestTarget.encoded($0) }.joined())
    }
}
