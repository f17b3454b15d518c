import Ring

/// The hashes of containers that were asked for lately: each has one place, by its name, and gives it up to the next.
struct ContainerHashes {
    private struct Entry {
        var account: [UInt8]
        var container: [UInt8]
        var hash: PathHash
    }

    private static let count = 256

    private var entries = [Entry?](repeating: nil, count: count)

    /// - Parameter hasher: the same each time: prefix and suffix of a cluster never change.
    mutating func hash(account: [UInt8], container: [UInt8], by hasher: PathHasher) -> PathHash {
        // The ends of names differ most.
        let place = container.suffix(8).reduce(account.count) { $0 &* 31 &+ Int($1) } & (Self.count - 1)
        if let known = entries[place], known.container == container, known.account == account { return known.hash }
        let hash = hasher.hash(account: account, container: container)
        entries[place] = Entry(account: account, container: container, hash: hash)
        return hash
    }
}
