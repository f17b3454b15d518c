import Glibc

/// The service manager that has started this process, if there is one: sd_notify(3).
package enum ServiceManager {
    /// Lets `systemctl start` return.
    package static func notifyReady() {
        guard let path = getenv("NOTIFY_SOCKET").map({ Array(String(cString: $0).utf8) }) else { return }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        guard !path.isEmpty, path.count < MemoryLayout.size(ofValue: address.sun_path) else { return }
        // An @ stands for the abstract namespace.
        let name = path[0] == UInt8(ascii: "@") ? [0] + path.dropFirst() : path
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        let (message, length) = ("READY=1", socklen_t(MemoryLayout<sa_family_t>.size + name.count))
        withUnsafeBytes(of: &address) { bytes in
            let target = bytes.baseAddress?.assumingMemoryBound(to: sockaddr.self)
            _ = sendto(descriptor, message, message.utf8.count, 0, target, length)
        }
    }
}
