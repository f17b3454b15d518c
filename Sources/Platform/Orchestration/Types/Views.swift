/// A flavor of the compute service.
struct FlavorView: Decodable {
    let id, name: String
    /// Memory is in MiB, and the disk in GiB.
    let ram, vcpus, disk: Int
}

/// A backup of the block storage service.
struct BackupView: Decodable {
    enum Status: String, Decodable {
        case creating, available, restoring, deleting, error
        case errorDeleting = "error_deleting"
    }

    let status: Status
    let failReason: String?
}
