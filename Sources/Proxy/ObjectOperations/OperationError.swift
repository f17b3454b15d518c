/// Why a request was refused or an operation failed. Each API decides how to report each kind to its clients.
package struct OperationError: Error, Equatable, Sendable {
    /// What went wrong.
    package enum Kind: CaseIterable, Sendable {
        case invalid, lengthRequired, tooLarge, invalidRange, checksumMismatch
        case methodNotAllowed, notAcceptable, notImplemented
        case unauthenticated, forbidden, accountBlocked, rateLimited
        case notFound, conflict, preconditionFailed
        /// A write that came with its own timestamp has met a newer one, so there is nothing left to do.
        case superseded
        /// No majority of the replicas, or no capacity. The outcome of a write is unknown.
        case unavailable
    }

    package let kind: Kind
    /// A message for the client; `nil` for the API's standard one.
    package let text: [UInt8]?
    /// Whether the message is declared as HTML, where an API sends it as the whole body.
    package var isPage = false

    package init(_ kind: Kind, text: [UInt8]? = nil) {
        self.kind = kind
        self.text = text
    }

    package init(_ kind: Kind, _ text: String) {
        self.init(kind, text: Array(text.utf8))
    }
}
