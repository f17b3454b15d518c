extension Migration.Options {
    /// An estimate of what a version takes here besides its bytes.
    private static let overheadBytes: Int64 = 1024

    /// Says why a copy of this size does not fit.
    func lackOfRoom(for due: ImportTotals, from source: ImportSource) -> String? {
        let needed = due.bytes &+ Int64(due.imported) * Self.overheadBytes
        guard let free = freeBytes, !skipped.contains(.room), needed > free else { return nil }
        let inSteps = source.client == nil ? "move a few buckets at a time with --bucket and --delete-source, " : ""
        return "the objects need about \(readableSize(needed)), and the store has room for \(readableSize(free)). "
            + "Add disks, \(inSteps)or pass --skip room."
    }
}
