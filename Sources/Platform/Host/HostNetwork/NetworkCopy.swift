package import Addressing
import PlatformKit

/// What a host needs to know of a network to serve its guests' metadata and names while no control node responds.
package struct NetworkCopy: StoredValue {
    private struct Port: StoredValue {
        let mac: String
        let identity: PortIdentity
    }

    /// By address. Only those that are bound to the host.
    private var ports: [String: Port] = [:]
    /// By name, reverse names too.
    package var records: [String: [String]] = [:]
    private let policy: NamePolicy

    package init(_ policy: NamePolicy) { self.policy = policy }

    package mutating func add(_ identity: PortIdentity, at address: IPAddress, mac: String) {
        ports[address.description] = Port(mac: mac, identity: identity)
    }

    package func identify(_ source: MetadataSource) -> PortIdentity? {
        ports[source.address.description].flatMap { $0.mac == source.mac.description ? $0.identity : nil }
    }

    package func lookUp(_ name: String, from guest: IPAddress) -> NameLookup {
        records[name].map(NameLookup.records) ?? policy.lookUp(name, from: guest)
    }
}
