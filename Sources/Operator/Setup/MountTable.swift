import Daemon
import Glibc

/// The mount points in a file of the format of `/etc/fstab`.
package struct MountTable {
    private static let maxBytes = 16 << 20

    package let mountPoints: [String]

    package init(_ text: String) {
        mountPoints = text.split(whereSeparator: \.isNewline).compactMap { line in
            let fields = line.split { $0 == " " || $0 == "\t" }
            guard fields.count >= 2, !fields[0].hasPrefix("#"), fields[1].hasPrefix("/") else { return nil }
            return "/" + fields[1].replacing("\\040", with: " ").split(separator: "/").joined(separator: "/")
        }
    }

    /// A file that cannot be read has no mount points.
    private init(path: String) {
        self.init(String(decoding: (try? AtomicFile.read(path, limit: Self.maxBytes)) ?? [], as: UTF8.self))
    }

    static var configured: MountTable { MountTable(path: "/etc/fstab") }
    package static var mounted: MountTable { MountTable(path: "/proc/self/mounts") }

    /// The deepest mount point, other than the root, that the path is at or below.
    package func mountPoint(of path: String) -> String? {
        mountPoints.filter { $0 != "/" && (path + "/").hasPrefix($0 + "/") }.max { $0.count < $1.count }
    }

    /// Where `/etc/fstab` has a disk for this directory that is not mounted.
    package static func missingMount(of directory: String) -> String? {
        guard let wanted = configured.mountPoint(of: resolved(directory)) else { return nil }
        return mounted.mountPoints.contains(wanted) ? nil : wanted
    }

    /// The mount point that this directory is on now, unless that is the root.
    package static func currentMount(of directory: String) -> String? { mounted.mountPoint(of: resolved(directory)) }

    package static func isMounted(_ mountPoint: String) -> Bool { mounted.mountPoints.contains(mountPoint) }

    /// Follows the symbolic links in the part of the path that exists.
    package static func resolved(_ path: String) -> String {
        if let real = realpath(path, nil) {
            defer { free(real) }
            return String(cString: real)
        }
        guard let slash = path.lastIndex(of: "/"), slash != path.startIndex else { return path }
        return resolved(String(path[..<slash])) + path[slash...]
    }
}
