import Daemon

/// An empty file system or swap area, as the contents of a new disk.
package struct FileSystemImage: Sendable {
    private let format: String

    /// The program and its options, before the label; and the Debian package that has it.
    private static let programs: [String: (command: [String], package: String)] = [
        "ext2": (["mkfs.ext2", "-q", "-F", "-L"], "e2fsprogs"), "ext3": (["mkfs.ext3", "-q", "-F", "-L"], "e2fsprogs"),
        "ext4": (["mkfs.ext4", "-q", "-F", "-L"], "e2fsprogs"), "xfs": (["mkfs.xfs", "-q", "-f", "-L"], "xfsprogs"),
        "vfat": (["mkfs.vfat", "-n"], "dosfstools"), "ntfs": (["mkfs.ntfs", "-q", "-F", "-f", "-L"], "ntfs-3g"),
        "btrfs": (["mkfs.btrfs", "-q", "-f", "-L"], "btrfs-progs"),
    ]
    /// cloud-init mounts the disk with this label.
    private static let label = "ephemeral0"
    private static let pageSize = 4096

    package static let swap = "swap"
    package static var formats: [String] { programs.keys.sorted() + [swap] }

    /// `nil` for an unknown format.
    package init?(format: String) {
        guard Self.formats.contains(format) else { return nil }
        self.format = format
    }

    /// Why this machine cannot make it.
    package var problem: String? {
        guard let (command, package) = Self.programs[format], path(of: command[0]) == nil else { return nil }
        return "\(command[0]) is not installed (Debian: \(package))"
    }

    /// Writes what is not zero of a disk of `size` bytes. A file system is made in a scratch file in `directory`.
    package func write(size: Int64, to writer: BlockWriter, in directory: String, progress: Progress) throws {
        guard let command = Self.programs[format]?.command else {
            return try Self.swapHeader(size: size).withUnsafeBytes { try writer($0, 0) }
        }
        let file = try ScratchFile(in: directory)
        try file.resize(to: size)
        guard let program = path(of: command[0]) else { throw QemuImage.Failure(description: problem ?? "") }
        let child = try ChildProcess([program] + command.dropFirst() + [Self.label, file.path])
        while true {
            switch child.wait(milliseconds: 200) {
            case true?: return try file.copy(to: writer, progress: progress)
            case false?: throw QemuImage.Failure(description: "\(command[0]) failed: \(child.text.prefix(500))")
            case nil: try progress(0)
            }
        }
    }

    /// Only root has these directories in its path.
    private func path(of program: String) -> String? {
        [program, "/usr/sbin/\(program)", "/sbin/\(program)"].first(where: ChildProcess.isInstalled)
    }

    /// `union swap_header` of Linux: version 1 and the last page at byte 1,024, and the signature at the page's end.
    private static func swapHeader(size: Int64) -> [UInt8] {
        let numbers = [1, UInt32(clamping: size / Int64(pageSize) - 1)].flatMap { number in
            withUnsafeBytes(of: number.littleEndian) { Array($0) }
        }
        let signature = Array("SWAPSPACE2".utf8)
        let head = [UInt8](repeating: 0, count: 1024) + numbers
        return head + repeatElement(0, count: pageSize - head.count - signature.count) + signature
    }
}
