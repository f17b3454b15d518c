internal import Glibc
package import NIOCore

/// What a container that is synced to another one keeps about that, beside its metadata. Clients never see it.
extension TableHead {
    /// How far the other container has followed.
    package struct SyncPoint: Equatable, Sendable {
        /// All that happened until then was sent.
        package var time: Timestamp
        /// When everything was looked at, whatever its time; seconds since 1970.
        package var lastLook: Int64
        /// Tells one destination from another: for a new one everything begins anew.
        package var destination: UInt64

        package init(time: Timestamp, lastLook: Int64, destination: UInt64) {
            self.time = time
            self.lastLook = lastLook
            self.destination = destination
        }

        package var header: ObjectHead.Header {
            ObjectHead.Header(
                name: TableHead.syncPointName, value: Array("\(time.rawValue) \(lastLook) \(destination)".utf8))
        }

        init?(_ value: [UInt8]) {
            let parts = value.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
            guard parts.count == 3, let time = UInt64(parts[0]), let lastLook = Int64(parts[1]),
                let destination = UInt64(parts[2])
            else { return nil }
            self.init(time: Timestamp(rawValue: time), lastLook: lastLook, destination: destination)
        }
    }

    package static let syncPointName = Array("X-Container-Sysmeta-Sync-Point".utf8)

    package var syncPoint: SyncPoint? { value(of: "X-Container-Sysmeta-Sync-Point").flatMap { SyncPoint($0) } }

    /// Whether its owner wants it to be synced.
    package var isSynced: Bool {
        value(of: "X-Container-Sync-To") != nil && value(of: "X-Container-Sync-Key") != nil
    }

    /// The time from which deleted rows must be kept, because container sync has yet to send them; `nil` if none must.
    package var unsentDeletions: Timestamp? {
        isSynced || sharding?.isSynced == true ? syncPoint?.time ?? .never : nil
    }

    /// Whether an encoded head may be that of a container that is synced.
    package static func mayBeSynced(_ encoded: ByteBuffer) -> Bool { may(encoded, have: syncTo) }

    /// Whether an encoded head may have metadata of this name. Much faster than to decode it, and nearly all have none.
    package static func may(_ encoded: ByteBuffer, have name: [UInt8]) -> Bool {
        encoded.withUnsafeReadableBytes { bytes in
            name.withUnsafeBytes { name in
                guard let base = bytes.baseAddress, let wanted = name.baseAddress, let last = name.last else {
                    return false
                }
                var next = name.count - 1
                // The last letter is rarer than the first.
                while next < bytes.count, let found = memchr(base + next, Int32(last), bytes.count - next) {
                    next = UnsafeRawPointer(found) - base + 1
                    if memcmp(base + next - name.count, wanted, name.count) == 0 { return true }
                }
                return false
            }
        }
    }

    package static let syncTo = Array("X-Container-Sync-To".utf8)
}
