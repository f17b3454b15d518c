/// A device whose node has found its disk at another path.
package struct DeviceMove: Codable, Equatable, Sendable {
    package var id: Int
    /// The move is refused if the map has another path by then: the device may have been replaced.
    package var from: String
    package var to: String

    package init(id: Int, from: String, to: String) {
        self.id = id
        self.from = from
        self.to = to
    }

    package func applies(to device: MapDevice) -> Bool { device.id == id && device.path == from }
}

extension [MapDevice] {
    /// A device that is missing keeps its path, even if another one is there now.
    mutating func move(_ moves: [DeviceMove]) throws(MapRefusal) {
        for move in moves {
            guard let index = firstIndex(where: move.applies) else {
                throw MapRefusal("device \(move.id) is no longer at \(move.from)")
            }
            self[index].path = move.to
        }
    }

    /// Gives the device at an index the path of a new disk.
    mutating func replaceDisk(at index: Int, with path: String, in version: UInt64) throws(MapRefusal) {
        let node = self[index].node
        if let same = first(where: { $0.node == node && $0.path == path }) {
            throw MapRefusal("device \(same.id) is at \(path) already")
        }
        self[index].path = path
        self[index].replacedIn = version
    }
}
