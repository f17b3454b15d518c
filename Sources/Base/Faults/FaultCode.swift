/// A reason for a refusal that another service acts on. A service's codes are declared with its client.
///
///     throw Fault.conflict("The host is full.").with(PlacementFault.noRoom)
///     do { try claim() } catch PlacementFault.noRoom { ... }
package struct FaultCode: Hashable, Sendable {
    private let name: String

    /// The name is unique among all services.
    package init(_ name: String) { self.name = name }

    /// Lets a `catch` clause name a code.
    package static func ~= (code: FaultCode, error: any Error) -> Bool { (error as? Fault)?.code == code }
}

extension Fault {
    /// The same fault with a code.
    package func with(_ code: FaultCode) -> Fault {
        var fault = self
        fault.code = code
        return fault
    }
}
