package import Addressing
package import JSON
package import PlatformKit

/// A choice that requests may spell in any letter case, as all of Neutron's and Octavia's.
package protocol NeutronChoice: FieldChoice {}

extension NeutronChoice {
    package static var ignoresCase: Bool { true }
}

/// Whether a network, port, router or floating IP works.
package enum NetworkStatus: String, FieldChoice {
    case active = "ACTIVE"
    case down = "DOWN"
    case build = "BUILD"
    case error = "ERROR"
}

/// The availability zones of networks and routers.
package enum NetworkZone: String, NeutronChoice { case nova }

/// The way that packets go, as a guest sees it.
package enum TrafficDirection: String, NeutronChoice { case egress, ingress }

extension IPAddress: FieldValue {
    package static var schema: JSONSchema { .limited(.string, ["format": "ip-address"]) }
    package static var blank: IPAddress { IPAddress(version: 4, value: 0) }
    package func json(_ coding: Coding) -> JSONValue { .string(description) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard let text = json.string, let address = IPAddress(text) else {
            throw InvalidField(json, isNot: "a valid IP address")
        }
        self = address
    }

    /// Throws a 400 unless a user's text is an address.
    package init(requested text: String) throws {
        let coding = Coding(.request)
        self = try coding.reportingFaults { try IPAddress(json: .string(text), coding) }
    }
}

extension IPPrefix: FieldValue {
    package static var schema: JSONSchema { .limited(.string, ["format": "cidr"]) }
    package static var blank: IPPrefix { IPPrefix(.blank, length: 32) }
    package func json(_ coding: Coding) -> JSONValue { .string(description) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard let text = json.string, !coding.isInput || text.contains("/"), let prefix = IPPrefix(text) else {
            throw InvalidField(json, isNot: "a valid IP subnet")
        }
        self = prefix
    }
}

extension MACAddress: FieldValue {
    package static var schema: JSONSchema { .limited(.string, ["format": "mac-address"]) }
    package static let blank = MACAddress(bytes: [])
    package func json(_ coding: Coding) -> JSONValue { .string(description) }

    package init(json: JSONValue, _ coding: Coding) throws {
        guard let text = json.string, let address = MACAddress(text), !coding.isInput || address.isUnicast else {
            throw InvalidField(json, isNot: "a unicast MAC address")
        }
        self = address
    }
}

// The limits that recur in the networking and load balancer APIs.
extension FieldOption {
    /// A UUID, which is kept in lower case.
    package static let canonicalID: Self = [.uuid, .lowercased]
    /// An id that the service sets and shows.
    package static let assignedID: Self = [.canonicalID, .readOnly]
    /// Of a host, domain or project: safe in OVN's options and on a command line.
    package static let plainName: Self = [.text, .word(or: ".-_")]
    package static let portNumber = range(1...65_535)
    package static let routeList = entries(upTo: 30)

    /// A list, for which null means the empty one.
    package static func entries(upTo max: Int) -> Self { [.reads(.null, as: []), .maxCount(max)] }

    /// Up to 40 characters, or an integer, which becomes its digits.
    package static let shortTextOrInteger: Self = [
        .convert(JSONValue.self) { value in value.integer.map { .string("\($0)") } ?? value }, .maxLength(40),
    ]

    /// Any object of at most 4 KiB.
    package static let smallObject = require(JSONValue.self, "It is not an object of at most 4 KiB.") {
        $0.members != nil && $0.encoded.count <= 4096
    }

    /// An address, or a prefix that keeps its host bits.
    package static let addressOrPrefix = convert(String.self) { text in
        guard let prefix = IPPrefix(text), let address = IPAddress(text.prefix { $0 != "/" }) else {
            throw InvalidField(.string(text), isNot: text.contains("/") ? "a valid IP subnet" : "a valid IP address")
        }
        return text.contains("/") ? "\(address)/\(prefix.length)" : address.description
    }
}
