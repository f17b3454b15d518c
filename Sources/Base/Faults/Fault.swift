/// Why a request gets no answer of the kind that it asked for. Thrown anywhere; each service has its own way to say it.
package struct Fault: Error, Equatable {
    package let status: UInt16
    /// For the client.
    package let message: String
    /// For the log, and for nobody else.
    package let detail: String?
    /// The kind of error, in APIs whose clients tell errors apart by name: `NetworkNotFound`.
    package var name: String?
    /// What a calling service tells it apart by. Clients never see it.
    package var code: FaultCode?

    package init(_ status: UInt16, _ message: String, detail: String? = nil) {
        self.status = status
        self.message = message
        self.detail = detail
    }

    package static func invalid(_ message: String) -> Fault { Fault(400, message) }

    /// The same for every reason: nobody learns which users and projects there are.
    package static let unauthorized = Fault(401, "The request you have made requires authentication.")

    /// The process is about to end: nothing is wrong with what was asked for.
    package static let ending = Fault(503, "The service is shutting down.")

    /// - Parameter action: such as `identity:list_users`.
    package static func forbidden(_ action: String) -> Fault {
        Fault(403, "You are not authorized to perform the requested action: \(action).")
    }

    /// - Parameter kind: such as `user`.
    package static func missing(_ kind: String, _ id: String) -> Fault { Fault(404, "Could not find \(kind): \(id).") }

    package static func conflict(_ message: String) -> Fault { Fault(409, message) }

    /// For a stored value whose key is gone, as after a restore of the data directory without the recovery key.
    package static let undecryptable = conflict(
        "A stored value cannot be decrypted. It is damaged, or the cluster was restored without its recovery key.")
}
