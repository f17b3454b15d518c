import Proxy

/// How the Swift API reports errors.
extension OperationError {
    /// An error whose message is declared as HTML, as OpenStack Swift does for a wrong path or signature.
    static func page(_ kind: Kind, _ text: String) -> OperationError {
        var error = OperationError(kind, text)
        error.isPage = true
        return error
    }

    /// The HTTP status code.
    var status: Int {
        switch kind {
        case .superseded: 202
        case .invalid: 400
        case .unauthenticated: 401
        case .forbidden: 403
        case .notFound: 404
        case .methodNotAllowed: 405
        case .notAcceptable: 406
        case .conflict: 409
        case .lengthRequired: 411
        case .preconditionFailed: 412
        case .tooLarge: 413
        case .invalidRange: 416
        case .checksumMismatch: 422
        case .accountBlocked: 497
        case .rateLimited: 498
        case .notImplemented: 501
        case .unavailable: 503
        case .full: 507
        }
    }

    /// The `Content-Type` of the body.
    var contentType: StaticString {
        text == nil || isPage ? "text/html; charset=UTF-8" : "text/plain; charset=UTF-8"
    }

    /// The message, or else the HTML page of the status.
    var body: [UInt8] { text ?? SwiftErrorBody.html(status) }
}
