package import ClusterMap
import Glibc

extension NewDevice {
    /// A device in a folder, named as the folder is. If that name is taken, `/disks/a/data` becomes `a-data`.
    package init(folder: String, weight: Double, avoiding taken: Set<String> = []) throws {
        guard folder.hasPrefix("/") else { throw CommandError("\(folder) is not an absolute path") }
        let parts = folder.split(separator: "/")
        let name = parts.last.map(String.init) ?? ""
        guard MapNode.isName(name) else {
            throw CommandError(
                "the last part of \(folder) names the device: letters, digits, dots, dashes, underscores")
        }
        let choices = [name, parts.suffix(2).joined(separator: "-")] + (0...taken.count).map { "\(name)-\($0 + 1)" }
        guard let free = choices.first(where: { MapNode.isName($0) && !taken.contains($0) }) else {
            throw CommandError("another device is named \(name); give \(folder) a shorter or another name")
        }
        self.init(name: free, path: folder, weight: weight)
    }

    /// The devices of a new node, each with weight 1 and a name of its own.
    package static func all(in folders: [String]) throws -> [NewDevice] {
        let plain = try folders.map { try NewDevice(folder: $0, weight: 1) }
        var taken = Set(plain.map(\.name))
        return try plain.map { device in
            guard folders.count(where: device.isIn) == 1 else {
                throw CommandError("\(device.path) is given as a device twice")
            }
            guard plain.count(where: { $0.name == device.name }) > 1 else { return device }
            let renamed = try NewDevice(folder: device.path, weight: 1, avoiding: taken)
            taken.insert(renamed.name)
            return renamed
        }
    }

    /// Whether that is its folder, however it is spelled.
    package func isIn(_ folder: String) -> Bool {
        var (own, other) = (stat(), stat())
        guard stat(path, &own) == 0, stat(folder, &other) == 0 else {
            return path.split(separator: "/") == folder.split(separator: "/")
        }
        return own.st_dev == other.st_dev && own.st_ino == other.st_ino
    }
}
