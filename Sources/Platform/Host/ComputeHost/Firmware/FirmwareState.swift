import Daemon
import Glibc
import Hypervisor
import JSON
import PlatformKit
package import VirtualDisk

/// Keeps a guest's UEFI variables and TPM state, which QEMU and swtpm need as files, in a volume.
///
/// It runs in the volume's export, so it outlives the node and is fenced with the volume.
/// `Documentation/formats/firmware-state.md` has the layout.
package final class FirmwareState {
    private struct Stored {
        /// Which of the file's two slots is current.
        let slot: Int
        let bytes: [UInt8]
    }

    static let maxFileBytes = 1 << 20
    /// The order is part of the layout.
    private static let names = UEFIFiles.storedVariables + SoftwareTPM.stateFiles
    private static let indexBytes = 4096
    private static let version = 1
    private static let damaged = HypervisorError.failed("The firmware state is damaged, or a newer ringfort wrote it.")

    private let directory: String
    private let volume: DiskSession
    private var files: [String: Stored] = [:]
    /// After a failed save it is unknown which index the volume has, and so which slots are free.
    private var isCertain = true

    /// Reads what the volume holds. `directory` is the guest's.
    package init(directory: String, volume: DiskSession) throws {
        self.directory = directory
        self.volume = volume
        try load()
    }

    /// Writes the stored files into the directory. Call it before the guest's processes start.
    package func restore() throws {
        for (name, stored) in files {
            if SoftwareTPM.stateFiles.contains(name) {
                try Files.makeDirectory("\(directory)/\(SoftwareTPM.folder)", mode: 0o711)
            }
            try stored.bytes.withUnsafeBytes { try Files.write($0, to: "\(directory)/\(name)", at: 0) }
        }
    }

    /// Makes the files that have changed durable, all at once. The stored copy of a file that is missing stays.
    package func save() throws {
        if !isCertain { try load() }
        var changed: [String: Stored] = [:]
        for name in Self.names {
            guard let bytes = contents(of: name), !Self.areEqual(bytes, files[name]?.bytes) else { continue }
            // Two equal readings are of one moment. Otherwise the next call takes the file.
            guard Self.areEqual(bytes, contents(of: name)) else { continue }
            let slot = files[name]?.slot == 0 ? 1 : 0
            try volume.write(bytes, at: Self.offset(of: name, slot: slot))
            changed[name] = Stored(slot: slot, bytes: bytes)
        }
        guard !changed.isEmpty else { return }
        try volume.flush()
        isCertain = false
        files.merge(changed) { _, new in new }
        let entries = files.map { name, stored -> JSONValue in
            ["name": .string(name), "slot": .integer(stored.slot), "size": .integer(stored.bytes.count)]
        }
        let index: JSONValue = ["version": .integer(Self.version), "files": .array(entries)]
        let text = Array(index.text.utf8)
        try volume.write(text + [UInt8](repeating: 0, count: Self.indexBytes - text.count), at: 0)
        try volume.flush()
        isCertain = true
    }

    private func load() throws {
        try volume.flush()
        let text = Array(try volume.read(Self.indexBytes, at: 0).prefix { $0 != 0 })
        files = [:]
        if !text.isEmpty {
            guard let index = try? JSONValue(parsing: text), index["version"]?.integer == Self.version,
                let entries = index["files"]?.array
            else { throw Self.damaged }
            for entry in entries {
                guard let name = entry["name"]?.string, Self.names.contains(name), let slot = entry["slot"]?.integer,
                    (0...1).contains(slot), let size = entry["size"]?.integer, (1...Self.maxFileBytes).contains(size)
                else { throw Self.damaged }
                files[name] = Stored(slot: slot, bytes: try volume.read(size, at: Self.offset(of: name, slot: slot)))
            }
        }
        isCertain = true
    }

    private static func offset(of name: String, slot: Int) -> Int64 {
        Int64((1 + 2 * names.prefix { $0 != name }.count + slot) * maxFileBytes)
    }

    /// `nil` unless it is a plain file of a valid size: the guest's user can put anything in its place.
    private func contents(of name: String) -> [UInt8]? {
        let file = open("\(directory)/\(name)", O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard file >= 0 else { return nil }
        defer { close(file) }
        var status = stat()
        guard fstat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG, status.st_nlink == 1,
            (1...Self.maxFileBytes).contains(status.st_size)
        else { return nil }
        let size = status.st_size
        let bytes = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
            count = max(0, pread(file, buffer.baseAddress, size, 0))
        }
        return bytes.count == size ? bytes : nil
    }

    private static func areEqual(_ bytes: [UInt8], _ other: [UInt8]?) -> Bool {
        guard let other, other.count == bytes.count else { return false }
        return memcmp(bytes, other, bytes.count) == 0
    }
}
