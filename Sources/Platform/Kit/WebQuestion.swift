/// A request to a web server that an operator has named. Who calls has to make sure of that: it may be in any network.
package struct WebQuestion: Sendable {
    /// Waits for the answer, and gives the body of one with status 200. Throws a `Fault` with status 502 for another answer, and 503 where there is none.
    package typealias Ask = @Sendable (WebQuestion) throws -> [UInt8]

    package let address: String
    package let headers: [(name: String, value: String)]
    /// Fields of a form, which is posted; `nil`: a page is asked for.
    package let form: [(name: String, value: String)]?

    /// Bytes of an answer.
    package static let longestAnswer = 1 << 20

    package init(
        _ address: String, headers: [(name: String, value: String)] = [], form: [(name: String, value: String)]? = nil
    ) {
        self.address = address
        self.headers = headers
        self.form = form
    }

    /// The form as it is sent.
    package var body: String? {
        form.map { fields in
            fields.map { "\(RequestTarget.encoded($0.name))=\(RequestTarget.encoded($0.value))" }.joined(separator: "&")
        }
    }
}
