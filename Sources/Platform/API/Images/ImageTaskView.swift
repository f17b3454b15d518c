/// The import of an image, as other services see it.
package struct ImageTaskView: Decodable, Sendable {
    /// How far it has got.
    package enum Status: String, Decodable, Sendable { case pending, processing, success, failure }

    package let status: Status
    /// Why it has failed.
    package let message: String?
}
