import JSON
import PlatformKit

/// A distribution's official cloud image for x86-64: a qcow2 file with cloud-init.
struct CatalogEntry: Sendable {
    /// Where the publisher puts an image's checksum.
    enum Checksums: Sendable {
        /// In one file for the whole directory.
        case list(FileNamePattern)
        /// In a file beside the image, whose name has this suffix added.
        case beside(suffix: String)
    }

    /// The value of `os_distro`, and the user that cloud-init gives the key to.
    let distribution: String
    let version: String
    let title: String
    /// The host and path of the directory, with a final slash.
    let directory: String
    let file: FileNamePattern
    let checksums: Checksums
    /// In GiB.
    let minDisk: Int
    /// In MiB.
    var minRAM = 512

    var name: String { "\(distribution)-\(version)" }

    /// The URL of the directory. A mirror has a folder for each host.
    func directoryURL(mirror: String?) -> String {
        guard let mirror else { return "https://" + directory }
        return mirror + (mirror.hasSuffix("/") ? "" : "/") + directory
    }

    /// The body of the request that creates the image.
    var properties: JSONValue {
        [
            "name": .string(name), "disk_format": "qcow2", "container_format": "bare", "min_disk": .integer(minDisk),
            "min_ram": .integer(minRAM), "architecture": "x86_64", "os_type": "linux",
            "os_distro": .string(distribution), "os_version": .string(version), "os_admin_user": .string(distribution),
        ]
    }
}

extension CatalogEntry {
    static let all: [CatalogEntry] = [
        debian("13", "trixie"), debian("12", "bookworm"),
        ubuntu("26.04", "resolute"), ubuntu("24.04", "noble"), ubuntu("22.04", "jammy"),
        fedora("45"), fedora("44"),
        almaLinux("10"), almaLinux("9"),
        alpine("3.24"),
    ]

    /// Not `genericcloud`, whose kernel has no driver for a configuration drive on SATA.
    private static func debian(_ version: String, _ codename: String) -> CatalogEntry {
        CatalogEntry(
            distribution: "debian", version: version, title: "Debian \(version)",
            directory: "cloud.debian.org/images/cloud/\(codename)/latest/",
            file: FileNamePattern("debian-\(version)-generic-amd64.qcow2"),
            checksums: .list(FileNamePattern("SHA512SUMS")), minDisk: 3)
    }

    private static func ubuntu(_ version: String, _ codename: String) -> CatalogEntry {
        CatalogEntry(
            distribution: "ubuntu", version: version, title: "Ubuntu \(version) LTS",
            directory: "cloud-images.ubuntu.com/releases/\(codename)/release/",
            file: FileNamePattern("ubuntu-\(version)-server-cloudimg-amd64.img"),
            checksums: .list(FileNamePattern("SHA256SUMS")), minDisk: 4)
    }

    /// Not download.fedoraproject.org, which redirects to third parties' mirrors, for the checksums too.
    private static func fedora(_ version: String) -> CatalogEntry {
        CatalogEntry(
            distribution: "fedora", version: version, title: "Fedora \(version)",
            directory: "dl.fedoraproject.org/pub/fedora/linux/releases/\(version)/Cloud/x86_64/images/",
            file: FileNamePattern("Fedora-Cloud-Base-Generic-\(version)-*.x86_64.qcow2"),
            checksums: .list(FileNamePattern("Fedora-Cloud-\(version)-*-x86_64-CHECKSUM")), minDisk: 5)
    }

    private static func almaLinux(_ version: String) -> CatalogEntry {
        CatalogEntry(
            distribution: "almalinux", version: version, title: "AlmaLinux \(version)",
            directory: "repo.almalinux.org/almalinux/\(version)/cloud/x86_64/images/",
            file: FileNamePattern("AlmaLinux-\(version)-GenericCloud-latest.x86_64.qcow2"),
            checksums: .list(FileNamePattern("CHECKSUM")), minDisk: 10)
    }

    private static func alpine(_ version: String) -> CatalogEntry {
        CatalogEntry(
            distribution: "alpine", version: version, title: "Alpine Linux \(version)",
            directory: "dl-cdn.alpinelinux.org/alpine/v\(version)/releases/cloud/",
            file: FileNamePattern("alpine-\(version).*-x86_64-cloudinit-r*.qcow2"),
            checksums: .beside(suffix: ".sha512"), minDisk: 1, minRAM: 256)
    }
}
