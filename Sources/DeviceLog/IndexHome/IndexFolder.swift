/// The files of an index that is not open.
struct IndexFolder {
    private static let copiedAtOnce = 4 << 20

    let path: String
    let fileSystem: any FileSystem

    /// Nil if there is none that can be used.
    var manifest: RunManifest? { try? RunManifest.read(path, fileSystem) }

    /// Bytes of its runs.
    var size: Int64 {
        let lengths = manifest?.runs.compactMap { try? fileSystem.open(RunIndex.path(path, $0), .read).length() }
        return lengths?.reduce(0, +) ?? 0
    }

    func hasManifest() throws(DeviceLogError) -> Bool {
        do { return try fileSystem.list(path).contains("manifest") } catch { throw DeviceLogError(error) }
    }

    /// Durably makes it no index, and deletes its files.
    func clear() throws(DeviceLogError) {
        do throws(FileError) {
            try RunIndex.destroy(path, fileSystem)
            for name in try fileSystem.list(path) where name != IndexTie.name {
                try? fileSystem.remove("\(path)/\(name)")
            }
        } catch {
            throw DeviceLogError(error)
        }
    }

    /// Replaces the index in `target`. The manifest comes last, so an unfinished copy is no index.
    func copy(to target: IndexFolder) throws(DeviceLogError) {
        try target.clear()
        guard let manifest, !manifest.isDamaged else { return }
        do throws(FileError) {
            for run in manifest.runs { try copy(run, to: target) }
        } catch {
            throw DeviceLogError(error)
        }
        try manifest.prepare(target.path, target.fileSystem)
        try RunManifest.install(target.path, target.fileSystem)
    }

    private func copy(_ run: UInt64, to target: IndexFolder) throws(FileError) {
        let source = try fileSystem.open(RunIndex.path(path, run), .read)
        try target.fileSystem.removeIfThere(RunIndex.path(target.path, run))
        let copy = try target.fileSystem.open(RunIndex.path(target.path, run), .create)
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.copiedAtOnce, alignment: directAlignment)
        defer { buffer.deallocate() }
        var offset: Int64 = 0
        while case let count = try source.read(into: buffer, at: offset), count > 0 {
            try copy.write(UnsafeRawBufferPointer(rebasing: buffer[..<count]), at: offset)
            offset += Int64(count)
        }
        try copy.sync()
    }
}
