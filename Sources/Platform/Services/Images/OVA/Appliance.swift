import JSON
import PlatformKit
import SQL

/// The machine in an OVA, as its image records it. The image keeps the archive's bytes unchanged.
struct Appliance: Equatable {
    /// `ImageClient.OVADisk` reads it.
    struct Disk: Equatable, StoredValue {
        /// Where in the archive a disk image is.
        struct File: Equatable, StoredValue {
            let format: String
            let offset, length: Int64
        }

        /// In bytes, as a guest sees it.
        let size: Int64
        /// `nil` for an empty disk.
        let file: File?
    }

    let disks: [Disk]
    let memoryMiB: Int64?
    let properties: [String: String]

    /// Users cannot set a property with this prefix.
    private static let disksProperty = "os_glance_ova_disks"

    /// Notes on an image why no server or volume can be made of it.
    static func record(problem: String, for image: String, in rows: SQLConnection) throws {
        try rows.run(
            "INSERT OR REPLACE INTO property VALUES (?, 'os_glance_ova_problem', ?)", [.text(image), .text(problem)])
    }

    /// Gives an image the machine's properties and memory. What its owner has set stays.
    func record(for image: String, in rows: SQLConnection) throws {
        let known = try rows.rows("SELECT name FROM property WHERE image_id = ?", [.text(image)]).map {
            $0.text("name")
        }
        var added = properties.filter { !known.contains($0.key) }
        // The owner's choice of firmware must not meet a demand for Secure Boot.
        if known.contains("hw_firmware_type") { added["os_secure_boot"] = nil }
        added[Self.disksProperty] = JSONValue.array(disks.map(\.stored)).text
        for (name, value) in added {
            try rows.run("INSERT OR REPLACE INTO property VALUES (?, ?, ?)", [.text(image), .text(name), .text(value)])
        }
        guard let memoryMiB else { return }
        try rows.run(
            "UPDATE image SET min_ram = ? WHERE id = ? AND ifnull(min_ram, 0) = 0", [.integer(memoryMiB), .text(image)])
    }
}
