import Addressing
import HAProxy
import JSON
import PlatformKit
import ServiceAPI

typealias ProvisioningStatus = ProvisioningView.Status

/// Whether a load balancer or one of its parts serves.
enum OperatingStatus: String, FieldChoice {
    case online = "ONLINE"
    case offline = "OFFLINE"
    case degraded = "DEGRADED"
    case draining = "DRAINING"
    case error = "ERROR"
    case noMonitor = "NO_MONITOR"
}

/// Names a related resource in a view.
struct PartReference<Part>: Document {
    var id = ResourceID<Part>.blank
}

/// A part in its parent's view. It is whole only in the response to the creation of a load balancer.
typealias Child<Part: Document> = Either<PartReference<Part>, Part>

/// An address that is stored in its usual form, and shown as it was written. Clients would take another form for a change.
struct SpelledAddress: FieldValue {
    static var schema: JSONSchema { IPAddress.schema }
    static var blank: Self { Self(ip: .blank, spelling: "") }

    let ip: IPAddress
    var spelling: String

    func json(_ coding: Coding) -> JSONValue { coding.use == .stored ? ip.json(coding) : spelling.json(coding) }
}

extension SpelledAddress {
    init(json: JSONValue, _ coding: Coding) throws {
        try self.init(ip: IPAddress(json: json, coding), spelling: String(json: json, coding))
    }
}

extension BalancerPlan.ForwardedHeader: FieldChoice {}
extension BalancerPlan.Pool.Transport: FieldChoice {}
extension BalancerPlan.Pool.Algorithm: NeutronChoice {}
extension BalancerPlan.Monitor.Probe: NeutronChoice {}
extension BalancerPlan.Rule.Subject: NeutronChoice {}
extension BalancerPlan.Rule.Comparison: NeutronChoice {}

// The limits that recur in the load balancer API.
extension FieldOption {
    /// Clients also send an empty string, list or object for null.
    static let clearable: Self = [.emptyIsNil, .reads([], as: .null), .reads([:], as: .null)]
    static let clearableText: Self = [.clearable, .text]
    static let resettableText: Self = [.reads(.null, as: ""), .text]
    static let nullIsFalse = reads(.null, as: false)
    /// The name of a header or cookie.
    static let httpToken: Self = [.clearable, .text, .word(or: "-_.!*+~")]
    /// A request that is nested in that for its parent leaves it out.
    static let parentID: Self = [.emptyIsNil, .canonicalID, .ignoresNull, .derived, .fixed]
    /// Requests for parts that are created together with their parent.
    static let nestedRequest: Self = [.fixed, .transient]

    static func range(_ range: ClosedRange<Int>, resetTo value: Int) -> Self {
        [.reads(.null, as: .integer(value)), .range(range)]
    }

    /// The protocol of a listener or pool. Test suites know the refusal by its wording.
    static func protocolName(among names: [String]) -> Self {
        let choice = convert(String.self) { text in
            guard !names.contains(text.uppercased()) else { return text.uppercased() }
            throw Fault.invalid(
                "Invalid input for field/attribute protocol. Value: '\(text.uppercased())'. Value should be one of: "
                    + names.sorted().joined(separator: ", "))
        }
        return [.text, choice, .fixed]
    }
}

extension Field {
    /// `nil` unless the request has named it.
    var ifGiven: Value? { isGiven ? wrappedValue : nil }

    /// For a `.parentID` that nothing else can stand in for.
    func required(_ name: String) throws -> Value {
        guard isGiven else { throw InvalidField(.missing(name)) }
        return wrappedValue
    }
}

extension Document {
    /// The name of the first field that does not have its default.
    var firstSetField: String? { fieldValues.first { $0.value != $0.field.defaultValue }?.field.name }
}

extension String {
    /// Whether it has only what a URL can have without escapes.
    var isURLText: Bool { utf8.allSatisfy { (0x21...0x7E).contains($0) } }
}
