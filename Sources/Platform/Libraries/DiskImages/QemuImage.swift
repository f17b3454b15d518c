import Daemon
import JSON

/// `qemu-img` in a child process with limited memory. Formats are always named, never probed.
///
/// Pass a user's image through `FormatInspection` first: `qemu-img` opens the files that an image refers to.
package enum QemuImage {
    /// What `qemu-img` has refused. The message may hold paths of this machine.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// QEMU's names of the image service's disk formats.
    package static let formats = [
        "raw": "raw", "iso": "raw", "gpt": "raw", "ami": "raw", "aki": "raw", "ari": "raw", "qcow2": "qcow2",
        "vmdk": "vmdk", "vdi": "vdi", "vhd": "vpc", "vhdx": "vhdx", "ploop": "parallels",
    ]

    package static var isInstalled: Bool { ChildProcess.isInstalled("qemu-img") }

    private static let maxAddressSpace = 2 << 30
    private static let maxInspectionSeconds = 30

    /// The size of the disk that an image holds, in bytes. Refuses an image that needs another file or a key.
    package static func virtualSize(of path: String, format: String) throws -> Int64 {
        let output = try run(["info", "--output=json", "-f", format, path], limits: ["--cpu=\(maxInspectionSeconds)"]) {
            _ in
        }
        guard let facts = try? JSONValue(parsing: Array(output.utf8)), let size = facts["virtual-size"]?.integer,
            size >= 0, facts["backing-filename"] == nil, facts["encrypted"] == nil,
            facts["format-specific"]?["data"]?["data-file"] == nil
        else { throw Failure(description: "the image is encrypted or refers to other files") }
        return Int64(size)
    }

    /// Writes the disk in `source` to `target` in another format.
    package static func convert(
        _ source: String, format: String, to target: ScratchFile, format targetFormat: String, progress: Progress
    ) throws {
        // Without this a VHD's size is rounded to whole cylinders.
        let options = targetFormat == "vpc" ? ["-o", "force_size=on"] : []
        try run(
            ["convert", "-q", "-f", format, "-O", targetFormat] + options + [source, target.path], progress: progress)
    }

    /// Makes an empty qcow2 disk.
    package static func create(_ target: ScratchFile, size: Int64) throws {
        try run(["create", "-q", "-f", "qcow2", target.path, "\(size)"]) { _ in }
    }

    /// Grows a qcow2 disk.
    package static func resize(_ path: String, to size: Int64) throws {
        try run(["resize", "-q", "-f", "qcow2", path, "\(size)"]) { _ in }
    }

    @discardableResult
    private static func run(_ arguments: [String], limits: [String] = [], progress: Progress) throws -> String {
        guard isInstalled else { throw Failure(description: "qemu-img is not installed (Debian: qemu-utils)") }
        let child = try ChildProcess(
            ["prlimit", "--as=\(maxAddressSpace)", "--core=0"] + limits + ["--", "qemu-img"] + arguments)
        while true {
            switch child.wait(milliseconds: 200) {
            case true?: return child.output
            case false?: throw Failure(description: "qemu-img failed: \(child.text.prefix(500))")
            case nil: try progress(0)
            }
        }
    }
}
