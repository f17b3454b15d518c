import Daemon
import DiskImages
import Glibc

/// Volumes as qcow2 files in a directory of one node. A snapshot or a clone is a full copy, so no file depends on
/// another. A file appears under its name only when it is complete.
struct FileDriver: VolumeDriver {
    let directory: String
    /// In the same file system.
    let scratch: String

    static func path(of id: String, in directory: String) -> String { "\(directory)/\(id).qcow2" }

    private func path(_ id: String) -> String { Self.path(of: id, in: directory) }

    func create(_ disk: String, size: Int64) throws {
        try store(disk) { try QemuImage.create($0, size: size) }
    }

    func create(_ disk: String, size: Int64, fill: (BlockWriter) throws -> Void, progress: Progress) throws {
        try store(disk) { file in
            let raw = try ScratchFile(in: scratch)
            try raw.resize(to: size)
            try fill { try raw.write($0, at: $1) }
            try QemuImage.convert(raw.path, format: "raw", to: file, format: "qcow2", progress: progress)
            withExtendedLifetime(raw) {}
        }
    }

    func snapshot(_ disk: String, as snapshot: String, progress: Progress) throws {
        try store(snapshot) {
            try QemuImage.convert(path(disk), format: "qcow2", to: $0, format: "qcow2", progress: progress)
        }
    }

    func clone(_ snapshot: String, as disk: String, size: Int64, progress: Progress) throws {
        try store(disk) { file in
            try QemuImage.convert(path(snapshot), format: "qcow2", to: file, format: "qcow2", progress: progress)
            try QemuImage.resize(file.path, to: size)
        }
    }

    func open(_ snapshot: String, progress: Progress) throws -> any BlockSource {
        let raw = try ScratchFile(in: scratch)
        try QemuImage.convert(path(snapshot), format: "qcow2", to: raw, format: "raw", progress: progress)
        return raw
    }

    func extend(_ disk: String, to size: Int64) throws { try QemuImage.resize(path(disk), to: size) }

    func revert(_ disk: String, to snapshot: String) -> Bool { false }

    /// Nothing to do: QEMU locks the file, so it has one user at a time, and an export ends when its attachment goes.
    func fence(_ disk: String) {}

    func delete(_ id: String, isSnapshot: Bool) throws {
        guard unlink(path(id)) == 0 || errno == ENOENT else {
            throw FileError(operation: "delete", path: path(id), code: errno)
        }
    }

    private func store(_ id: String, _ write: (ScratchFile) throws -> Void) throws {
        guard access(path(id), F_OK) != 0 else { return }
        guard mkdir(directory, 0o700) == 0 || errno == EEXIST else {
            throw FileError(operation: "create", path: directory, code: errno)
        }
        let file = try ScratchFile(in: scratch)
        try write(file)
        try file.keep(as: "\(id).qcow2", in: directory)
    }
}
