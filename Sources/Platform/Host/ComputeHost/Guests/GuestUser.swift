import Daemon
import Glibc
import Synchronization

/// The user and group that a guest's processes run as, so that the kernel keeps guests from each other's sockets and
/// files. They have no entry in `/etc/passwd`.
enum GuestUser {
    /// Above what systemd gives to containers, and below the ids that some programs take for negative.
    private static let ids = 0x7000_0000..<0x7F00_0000

    /// The lines of `uid_map`: in a container with a user namespace, only some ids exist.
    private static let existingIDs: [Range<Int>] = Files.text("/proc/self/uid_map").split(separator: "\n").compactMap {
        let numbers = $0.split(separator: " ").compactMap { word in Int(word) }
        return numbers.count == 3 ? numbers[0]..<numbers[0] + numbers[2] : nil
    }

    /// `nil` if this host does not have the id.
    static func id(ofServer number: Int) -> Int? {
        let id = ids.lowerBound + Int(number.magnitude % UInt(ids.count))
        // A kernel without user namespaces has no map.
        return existingIDs.isEmpty || existingIDs.contains { $0.contains(id) } ? id : nil
    }
}

/// Lets a guest's group open a device, by an entry in its POSIX access control list.
///
/// Making guests members of the group `kvm` would need accounts for them. With it as their primary group, they could
/// open the sockets that libvirt makes for each other.
enum DeviceAccess {
    /// `struct posix_acl_xattr_entry`. The kernel wants them ordered by tag, and then by id.
    private struct Entry {
        let tag, permissions: UInt16
        var id = UInt32.max
    }

    private static let (owner, owningGroup, namedGroup): (UInt16, UInt16, UInt16) = (0x01, 0x04, 0x08)
    private static let (mask, others): (UInt16, UInt16) = (0x10, 0x20)
    private static let readAndWrite: UInt16 = 6
    private static let attribute = "system.posix_acl_access"
    private static let version: UInt32 = 2
    /// `XATTR_SIZE_MAX`, which is room for 8,000 guests.
    private static let maxBytes = 65536
    /// A change reads the list and writes it back.
    private static let lock = Mutex(())

    static func set(_ isAllowed: Bool, forGroup group: UInt32, on path: String) throws {
        try lock.withLock { _ in
            var entries = try read(path)
            let isListed = entries.contains { $0.tag == namedGroup && $0.id == group }
            let isPublic = entries.contains { $0.tag == others && $0.permissions & readAndWrite == readAndWrite }
            guard isAllowed ? !isPublic : isListed else { return }
            entries.removeAll { $0.tag == mask || $0.tag == namedGroup && $0.id == group }
            if isAllowed { entries.append(Entry(tag: namedGroup, permissions: readAndWrite, id: group)) }
            if entries.count > 3 { entries.append(Entry(tag: mask, permissions: readAndWrite)) }
            try write(entries.sorted { ($0.tag, $0.id) < ($1.tag, $1.id) }, to: path)
        }
    }

    private static func read(_ path: String) throws -> [Entry] {
        typealias Get = @convention(c) (UnsafePointer<CChar>, UnsafePointer<CChar>, UnsafeMutableRawPointer, Int) -> Int
        var bytes = [UInt8](repeating: 0, count: maxBytes)
        let count = try function("getxattr", as: Get.self)(path, attribute, &bytes, maxBytes)
        guard count < 0 else {
            return bytes.withUnsafeBytes { list in
                stride(from: 4, to: count, by: 8).map { list.loadUnaligned(fromByteOffset: $0, as: Entry.self) }
            }
        }
        // Without a list, the mode says the same.
        var status = stat()
        try FileError.check("stat", path) { stat(path, &status) }
        return [(owner, 6), (owningGroup, 3), (others, 0)].map { (tag: UInt16, shift: Int) in
            Entry(tag: tag, permissions: UInt16((status.st_mode >> shift) & 7))
        }
    }

    private static func write(_ entries: [Entry], to path: String) throws {
        typealias Put =
            @convention(c) (UnsafePointer<CChar>, UnsafePointer<CChar>, UnsafeRawPointer, Int, Int32) -> Int32
        let put = try function("setxattr", as: Put.self)
        let bytes = withUnsafeBytes(of: version) { Array($0) } + entries.withUnsafeBytes { Array($0) }
        try FileError.check("set the access control list of", path) { put(path, attribute, bytes, bytes.count, 0) }
    }

    /// Swift's Glibc module does not have `sys/xattr.h`.
    private static func function<Function>(_ name: String, as type: Function.Type) throws -> Function {
        guard let address = dlsym(nil, name) else { throw FileError(operation: "find", path: name, code: ENOSYS) }
        return unsafeBitCast(address, to: type)
    }
}
