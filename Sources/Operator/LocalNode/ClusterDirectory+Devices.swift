import Glibc

extension ClusterDirectory {
    /// The names of the directories in `DIR/devices`, sorted.
    package var deviceFolders: [String] {
        Self.entries(of: file("devices")).filter { name in
            !name.hasPrefix(".") && name != "lost+found" && Self.isDirectory(file("devices/\(name)"))
        }
    }

    /// The absolute paths of the directories in `DIR/devices` that hold no device and never did.
    package func unusedDeviceFolders(besides devicePaths: [String]) -> [String] {
        let used = devicePaths.map { resolved($0) + "/" }
        return deviceFolders.map { resolved("devices/\($0)") }.filter { folder in
            !used.contains { $0.hasPrefix(folder + "/") } && access(folder + "/device.json", F_OK) != 0
        }
    }

    /// A device's path from the cluster map, made absolute and free of symbolic links as far as it exists.
    package func resolved(_ devicePath: String) -> String {
        let path = devicePath.hasPrefix("/") ? devicePath : file(devicePath)
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }

    package static func isDirectory(_ path: String) -> Bool {
        var facts = stat()
        return stat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFDIR
    }

    /// The names in a directory, sorted; none if it cannot be read.
    package static func entries(of path: String) -> [String] { (try? readEntries(of: path)) ?? [] }

    /// The names in a directory, sorted.
    package static func readEntries(of path: String) throws -> [String] {
        guard let stream = opendir(path) else {
            throw CommandError("cannot read \(path): \(CommandError.systemText(errno))")
        }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) { name in
                name.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }
}
