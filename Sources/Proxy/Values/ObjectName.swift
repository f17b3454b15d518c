/// What an object is called.
package struct ObjectName: Hashable, Sendable {
    package var account: [UInt8]
    package var container: [UInt8]
    package var object: [UInt8]

    package init(account: [UInt8], container: [UInt8], object: [UInt8]) {
        self.account = account
        self.container = container
        self.object = object
    }

    /// Whether an object may be called so, when the name does not come from a path.
    ///
    /// - Throws: 412 for what is no text, 400 for what is too long.
    package func check(_ constraints: Constraints) throws(OperationError) {
        for part in [container, object] {
            guard part.isUTF8, !part.contains(0) else {
                throw OperationError(.preconditionFailed, "Invalid UTF8 or contains NULL")
            }
        }
        guard container.count <= constraints.maxContainerNameLength, object.count <= constraints.maxObjectNameLength
        else { throw OperationError(.invalid, "The name is too long") }
    }
}
