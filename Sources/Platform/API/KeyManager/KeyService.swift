/// The key manager's encryption keys, for a service that encrypts a project's data. Key material stays behind it.
///
/// Calls block. They throw a `Fault` with 409 if the key is disabled or pending deletion, 404 if it is destroyed or
/// unknown, and 503 if the database or the root key is unavailable.
package protocol KeyService: Sendable {
    /// Generates a key that the project sees among its secrets. Safe to repeat.
    func createKey(id: String, name: String, project: String, user: String) throws
    /// Encrypts with the key's newest version.
    func wrap(_ bytes: [UInt8], with key: String) throws -> [UInt8]
    func unwrap(_ wrapped: [UInt8], with key: String) throws -> [UInt8]
    func moveKey(_ id: String, to project: String) throws
    /// Schedules the deletion of a key that nothing needs any more. Safe to repeat.
    func releaseKey(_ id: String) throws
}
