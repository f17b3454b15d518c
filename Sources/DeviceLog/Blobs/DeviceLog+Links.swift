internal import Glibc
package import Ring
internal import Synchronization

/// Lets several objects of a device share one file, by hard links. The file system frees it with the last of them.
extension DeviceLog {
    /// The bytes of all users of one file. Without sharing, as after a repair, they would all be on this device.
    private static let maxSharedBytes: Int64 = 64 << 30
    /// Objects that are looked at, and those that are read, in the search for one with the same body.
    private static let (maxRelatives, maxTwins) = (64, 3)
    private static let maxFamilies = 4096

    /// Packs short streamed bodies from now on, which makes releases before 1.0 refuse the device. Blocks.
    package func allowPackedBodies() throws(DeviceLogError) {
        try hasPackingFormat.withLock { (isRaised) throws(DeviceLogError) in
            if !isRaised { try directory.raiseFormat(to: DeviceDirectory.packingFormatVersion) }
            isRaised = true
        }
        packer.allow()
    }

    /// The body of a stored object, for another one. Blocks.
    package func share(_ body: StoredBody) throws(DeviceLogError) -> WriteBody {
        guard !state.withLock({ $0.isClosed }) else { throw .closed }
        switch body {
        case .inline(let bytes): return .inline(bytes)
        case .blob(let reader) where reader.isPacked: return try packer.copy(of: reader)
        case .blob(let reader):
            do throws(FileError) {
                let users = Int64(try reader.file.linkCount())
                guard users < max(2, Self.maxSharedBytes / max(1, reader.length)) else {
                    throw FileError(errno: EMLINK)
                }
                return .blob(try StagedBlob(files: blobs, linking: reader))
            } catch {
                throw DeviceLogError(error)
            }
        }
    }

    /// Shares the file of a sound object whose hash begins as that of `key`, if `isTwin` knows one. Blocks.
    ///
    /// - Parameter origin: the same for all objects with one body. The last ones that asked with it are looked at first,
    ///   because a key that is often replaced and copied has more relatives than the search reads.
    package func shareTwin(of key: ObjectKey, origin: UInt64, isTwin: (PathHash, StoredObject) -> Bool) -> WriteBody? {
        let family = ObjectKey(policy: key.policy, hash: PathHash(high: key.hash.high, low: origin))
        var relatives = recentTwins.withLock { recent in
            if recent.count >= Self.maxFamilies { recent = [:] }
            let known = recent[family] ?? []
            // The first has probably arrived by now, and the last has the file with room for more users.
            recent[family] = known.prefix(1) + [key]
            // A link that has missed only its seal has the file itself.
            return [key] + known.reversed().filter { $0 != key }
        }
        let (first, last) = (PathHash(high: key.hash.high, low: 0), PathHash(high: key.hash.high, low: .max))
        try? versions(policy: key.policy, from: first, through: last) { other, version in
            if version.kind == .live, !relatives.contains(other) { relatives.append(other) }
            return relatives.count < Self.maxRelatives
        }
        var tries = 0
        for relative in relatives where tries < Self.maxTwins {
            guard case .live(let object)? = try? object(relative, mayBlock: true), case .blob(let reader) = object.body,
                !reader.isPacked, isTwin(relative.hash, object)
            else { continue }
            tries += 1
            // Damage to a shared file is found for one user at a time, and must not be passed from one to the next.
            guard (try? reader.verify(advance: { _ in !state.withLock { $0.isClosed } })) == true else { continue }
            return try? share(object.body)
        }
        return nil
    }
}
