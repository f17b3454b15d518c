import Faults
package import LocalNode

extension CommandError {
    /// Runs `body`, and turns the service's refusals into messages for the terminal.
    package static func reportingFaults<Result>(_ body: () throws -> Result) throws -> Result {
        do { return try body() } catch let fault as Fault { throw CommandError(fault.message) }
    }
}
