import Access
import JSON
import LocalNode
import Synchronization

/// Batches go to another cluster unchanged, together with the key of their chain. So they verify there as they did
/// here, also against a checkpoint of this cluster.
extension AuditArchive {
    private static let chainPrefix = "recovered/"
    private static let progressPrefix = "imported/"
    private static let maxChains = 5000
    /// What a batch takes of its pack's header, at most.
    private static let entryBytes = 128

    // MARK: Copying

    /// Passes the batches that come after `copied` to `write`. Returns false if it has been stopped.
    package func export(
        after copied: [AuditChain], maxBytes: Int, goesOn: () -> Bool, _ write: (AuditPack) throws -> Void
    ) throws -> Bool {
        var chains = Dictionary(copied.map { ($0.head.chain, $0) }) { first, _ in first }
        let start = try horizon()
        var due: [BatchName] = []
        try forEachName { name in
            guard name.last >= start else { return false }
            let isCopied = chains[name.chain].map { name.sequence <= $0.head.sequence && name.last <= $0.latest }
            if isCopied != true { due.append(name) }
            return goesOn()
        }
        var (pack, size) = (AuditPack(), 0)
        func flush() throws {
            // Now, so that it accounts for batches that have expired while this was running.
            let horizon = try self.horizon()
            pack.horizon = horizon
            pack.chains = chains.values.filter { $0.latest >= horizon }.sorted { $0.head.chain < $1.head.chain }
            for index in pack.chains.indices { pack.chains[index].horizon = max(pack.chains[index].horizon, horizon) }
            try write(pack)
            (pack, size) = (AuditPack(), 0)
        }
        for name in due.sorted(by: { ($0.chain, $0.sequence, $0.last) < ($1.chain, $1.sequence, $1.last) }) {
            guard goesOn() else { return false }
            guard let bytes = try store.read(name.text) else { continue }
            if size > 0, size + bytes.count + Self.entryBytes > maxBytes { try flush() }
            pack.batches.append((name, bytes))
            size += bytes.count + Self.entryBytes
            let chain = try advance(chains[name.chain], to: name, bytes)
            chains[name.chain] = chain
        }
        guard goesOn() else { return false }
        if size > 0 { try flush() }
        return true
    }

    /// An altered batch is copied too, so that it is still found after a recovery.
    private func advance(_ known: AuditChain?, to name: BatchName, _ bytes: [UInt8]) throws -> AuditChain {
        var link = AuditLink(
            chain: name.chain, node: known?.head.node ?? "an unknown node", sequence: name.sequence, hash: "",
            time: name.last)
        if case .batch(let batch) = try check(name, bytes) { link = batch.link }
        let recovered = try recoveredChains()[name.chain]
        var chain = AuditChain(
            head: link, latest: max(known?.latest ?? 0, name.last),
            key: recovered?.key ?? String(decoding: ByteText.hex(key), as: UTF8.self),
            horizon: recovered?.horizon ?? 0, aliases: recovered?.aliases ?? [:])
        if let head = known?.head, head.sequence > name.sequence { chain.head = head }
        return chain
    }

    // MARK: Recovering

    /// Lets the keys of these chains verify their batches, and no others. Safe to repeat.
    ///
    /// - Parameter renamed: the ids of this cluster, by those that they replace.
    package func adopt(_ chains: [AuditChain], renamed: [String: String]) throws {
        for var chain in chains {
            for (old, new) in renamed where old != new {
                let original = chain.aliases[old] ?? old
                chain.aliases[new] = original
            }
            let prefix = "\(Self.chainPrefix)\(chain.head.chain)-"
            let name = prefix + chain.head.sequence.padded(toDigits: 16)
            _ = try store.create(name, box.seal(chain.stored.encoded, context: Array(name.utf8)))
            for older in try store.names(prefix: prefix, after: "", limit: 100) where older < name {
                try store.remove(older)
            }
        }
        cache.chains.withLock { $0 = nil }
    }

    /// Stores the batches that are missing.
    package func add(_ pack: AuditPack) throws {
        for (name, bytes) in pack.batches {
            if let entry = name.longText { _ = try store.create(entry, []) }
            _ = try store.create(name.text, bytes)
        }
    }

    /// Those of a cloud's packs that come after the last one that `noteAdded` has been told of.
    package func remaining(_ packs: [String], of cloud: String) throws -> [String] {
        let added = Set(try progress(of: cloud))
        return Array(packs.reversed().prefix { !added.contains("\(Self.progressPrefix)\(cloud)/\($0)") }.reversed())
    }

    package func noteAdded(_ pack: String, of cloud: String) throws {
        let name = "\(Self.progressPrefix)\(cloud)/\(pack)"
        _ = try store.create(name, [])
        for older in try progress(of: cloud) where older != name { try store.remove(older) }
    }

    private func progress(of cloud: String) throws -> [String] {
        try store.names(prefix: "\(Self.progressPrefix)\(cloud)/", after: "", limit: 100)
    }

    /// By their ids. A record that this cluster has not written is ignored, so its batches count as altered.
    func recoveredChains() throws -> [String: AuditChain] {
        if let known = cache.chains.withLock({ $0 }) { return known }
        var chains: [String: AuditChain] = [:]
        for name in try store.names(prefix: Self.chainPrefix, after: "", limit: Self.maxChains) {
            guard let sealed = try store.read(name), let plain = try? box.open(sealed, context: Array(name.utf8))
            else { continue }
            let chain = try JSONValue(parsing: plain).read(as: AuditChain.self)
            chains[chain.head.chain] = chain
        }
        cache.chains.withLock { [chains] in $0 = chains }
        return chains
    }
}
