package import ClusterMap

extension NewDevice {
    /// A device in a folder, named as the folder is.
    package init(folder: String, weight: Double) throws {
        guard folder.hasPrefix("/") else { throw CommandError("\(folder) is not an absolute path") }
        let name = folder.split(separator: "/").last.map(String.init) ?? ""
        guard MapNode.isName(name) else {
            throw CommandError(
                "the last part of \(folder) names the device: letters, digits, dots, dashes, underscores")
        }
        self.init(name: name, path: folder, weight: weight)
    }
}
