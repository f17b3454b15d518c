import Daemon
import Glibc
import Hypervisor
import JSON
import NIOCore
import PlatformKit

/// The files and volume exports of one guest.
///
///     VOLUME.nbd, serial, channel        sockets
///     boot-IMAGE, config.iso             kernel, ramdisk and config drive
///     variables, secure-variables        the UEFI variables
///     tpm/                               the TPM's state and socket
///     console.log, console.log.0         written by virtlogd
///     private/guest.json                 the `GuestRecord`
///     private/ATTACHMENT.pid, .log       the export of a volume
struct GuestDirectory {
    let path: String
    /// For root only.
    var privatePath: String { "\(path)/private" }
    private var recordPath: String { "\(privatePath)/guest.json" }

    static let maxBootFileBytes = 256 << 20
    /// An export may have to replay a long log, and its last flush waits 20 seconds for the store.
    private static let (exportStartTimeout, exportStopTimeout) = (Duration.seconds(300), Duration.seconds(30))

    // MARK: The record

    func load() throws -> GuestRecord? {
        guard let bytes = try AtomicFile.read(recordPath, limit: 1 << 20) else { return nil }
        do { return try GuestRecord(json: JSONValue(parsing: bytes)) } catch {
            throw HypervisorError.failed("\(recordPath) is damaged, or a newer ringfort wrote it: \(error).")
        }
    }

    func save(_ record: GuestRecord) throws {
        try Files.makeDirectory(path, mode: 0o711)
        try Files.makeDirectory(privatePath, mode: 0o700)
        try AtomicFile.write(record.json.encoded, to: recordPath, mode: 0o600)
    }

    // MARK: Exports

    func export(_ disk: GuestDisk) -> DetachedProcess { DetachedProcess(base: "\(privatePath)/\(disk.attachmentID)") }

    /// Starts the exports that are not running, side by side, and waits until `user` can connect to all of them.
    func startExports(_ disks: [GuestDisk], command: [String], standby: Bool, user: uid_t) throws {
        for disk in disks {
            let flags = disk.isReadOnly || disk.isCDROM ? ["--read-only"] : standby ? ["--standby"] : []
            let arguments = [disk.volumeID, "--attachment", disk.attachmentID, "--socket", disk.socketName]
            let firmware = disk.isFirmware ? ["--firmware-files", "."] : []
            try export(disk).start(command + arguments + flags + firmware, in: path)
        }
        for disk in disks {
            try wait(for: "ready nbd", from: disk)
            if !disk.isFirmware { try give(disk.socketName, to: user) }
        }
    }

    func give(_ name: String, to user: uid_t) throws {
        try FileError.check("chown", name) { lchown("\(path)/\(name)", user, user) }
    }

    /// Makes exports that were started in standby take their volumes, if no request has done so.
    func takeOverVolumes(_ disks: [GuestDisk]) throws {
        let writable = disks.filter { !$0.isReadOnly && !$0.isCDROM }
        for disk in writable { export(disk).send(SIGHUP) }
        for disk in writable { try wait(for: "active\n", from: disk) }
    }

    static func stopAllExports(in directories: [GuestDirectory]) throws {
        let exports = try directories.map { (files: $0, disks: try $0.load()?.disks ?? []) }
        for (files, disks) in exports { try files.askExportsToStop(disks) }
        for (files, disks) in exports { try files.stopExports(disks) }
    }

    /// Does not wait, so that exports wait side by side for a store that is unreachable.
    private func askExportsToStop(_ disks: [GuestDisk]) throws {
        for disk in disks {
            // The export of the firmware volume saves the TPM's last state when it ends.
            if disk.isFirmware { try SoftwareTPM(guest: self).stop() }
            export(disk).send(SIGTERM)
        }
    }

    func stopExports(_ disks: [GuestDisk]) throws {
        try askExportsToStop(disks)
        for disk in disks {
            try export(disk).stop(timeout: Self.exportStopTimeout)
            if disk.isFirmware { try SoftwareTPM(guest: self).removeState() }
            for file in ["\(export(disk).base).pid", "\(path)/\(disk.socketName)"] { try Files.remove(file) }
        }
    }

    private func wait(for line: String, from disk: GuestDisk) throws {
        let process = export(disk)
        func isDone() -> Bool { Files.text("\(process.base).log").contains(line) }
        _ = waitUntil(Self.exportStartTimeout) { !process.isRunning || isDone() }
        guard process.isRunning, isDone() else {
            throw HypervisorError.failed("Volume \(disk.volumeID) could not be opened: \(process.lastLine)")
        }
    }

    // MARK: Files

    /// Whether the file is one that goes along in a live migration.
    static func isPortable(_ name: String) -> Bool {
        (["config.iso", "console.log", UEFIFiles.rescueVariables] + UEFIFiles.storedVariables).contains(name)
            || name.hasPrefix("boot-") && UUIDText.isOne("\(name.dropFirst(5))")
    }

    /// Removes the console log, the config drive, the UEFI variables, and the boot files that are not named.
    func removeFiles(keeping kept: [String] = []) throws {
        for name in try DirectoryListing.names(in: path)
        where (Self.isPortable(name) || name.hasPrefix("console.log")) && !kept.contains(name) {
            try Files.remove("\(path)/\(name)")
        }
    }

    /// Makes the files for a new boot.
    func prepareFiles(for guest: GuestSpecification) throws {
        let images = [guest.kernel, guest.ramdisk].compactMap(\.self)
        try removeFiles(keeping: images.map { "boot-\($0.imageID)" })
        let draft = "\(privatePath)/draft"
        defer { try? Files.remove(draft) }
        // They take host disk and memory that no flavor accounts for.
        let limit = min(Self.maxBootFileBytes, guest.memoryMiB << 20)
        for image in images where !Files.exists("\(path)/boot-\(image.imageID)") {
            var size = 0
            try image.download { bytes in
                guard bytes.readableBytes <= limit - size else {
                    throw HypervisorError.invalid("A kernel or ramdisk must fit in 256 MiB and in the server's memory.")
                }
                try bytes.withUnsafeReadableBytes { try Files.write($0, to: draft, at: size) }
                size += bytes.readableBytes
            }
            guard size > 0 else { throw HypervisorError.invalid("Image \(image.imageID) is empty.") }
            try Files.publish(draft, as: "\(path)/boot-\(image.imageID)")
        }
        guard !guest.configDrive.isEmpty else { return }
        try writeConfigDrive(guest.configDrive, to: draft)
        try Files.publish(draft, as: "\(path)/config.iso")
    }

    private func writeConfigDrive(_ files: [String: [UInt8]], to image: String) throws {
        let tree = "\(privatePath)/config"
        try Files.remove(tree)
        defer { try? Files.remove(tree) }
        for (name, bytes) in files {
            var path = tree
            for part in name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false) {
                guard let first = part.first, first != UInt8(ascii: "."), !part.contains(0) else {
                    throw HypervisorError.invalid("A file of the config drive has an invalid name.")
                }
                try Files.makeDirectory(path, mode: 0o700)
                path += "/" + String(decoding: part, as: UTF8.self)
            }
            try bytes.withUnsafeBytes { try Files.write($0, to: path, at: 0) }
        }
        let options = ["-quiet", "-J", "-r", "-l", "-input-charset", "utf-8", "-V", "config-2", "-o", image, tree]
        let tool = try ChildProcess(["/usr/bin/genisoimage"] + options)
        _ = waitUntil(.seconds(120)) { tool.wait(milliseconds: 1000) != nil }
        guard tool.wait(milliseconds: 0) == true else {
            throw HypervisorError.failed("The config drive could not be made: \(tool.text)")
        }
        // It can hold passwords.
        chmod(image, 0o600)
    }
}
