import Glibc

/// A device that this node is to serve.
package struct NodeDevice: Equatable, Sendable {
    package var id: UInt16
    package var name: String
    package var directory: String

    package init(id: UInt16, name: String, directory: String) {
        self.id = id
        self.name = name
        self.directory = directory
    }

    package var isEmpty: Bool { access(directory + "/device.json", F_OK) != 0 }
}
