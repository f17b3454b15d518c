import Testing

@testable import Proxy
@testable import SwiftAPI

// Tests state the errors that they expect by the status codes that clients of the Swift API see.
typealias SwiftError = OperationError

extension OperationError {
    init(_ status: Int) { self.init(Self.kind(of: status)) }

    init(_ status: Int, _ text: String) { self.init(Self.kind(of: status), text) }

    static func page(_ status: Int, _ text: String) -> OperationError { page(kind(of: status), text) }

    private static func kind(of status: Int) -> Kind {
        let kinds = Kind.allCases.filter { OperationError($0).status == status }
        #expect(kinds.count == 1)
        return kinds.first ?? .unavailable
    }
}
