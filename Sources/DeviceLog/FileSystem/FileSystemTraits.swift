/// How a file system differs from ext4 and XFS, as far as a device has to know.
package struct FileSystemTraits: Sendable {
    /// Every write takes new blocks, so blocks that were written before save nothing.
    let isCopyOnWrite: Bool
    /// A process serves it through FUSE. The kernel reports success for a sync of a directory that the process does
    /// not implement, as with mergerfs, and takes each name of a file for a file of its own.
    let isFUSE: Bool

    /// - Parameter type: as the mount table spells it.
    package init(type: String?) {
        isCopyOnWrite = ["btrfs", "zfs", "bcachefs", "nilfs2"].contains(type)
        isFUSE = ["fuse", "fuseblk"].contains(type?.prefix { $0 != "." })
    }
}

extension Configuration {
    /// Leaves out what would only cost writes and space on such a file system.
    package mutating func adapt(to traits: FileSystemTraits) {
        guard traits.isCopyOnWrite else { return }
        zeroAhead = 0
        maximumSpareSegments = 0
        maximumSpareBlobs = 0
    }
}
