import Daemon
import Glibc

/// A failed call of libvirt.
package struct LibvirtError: Error, CustomStringConvertible {
    package enum Kind: Sendable {
        /// The daemon cannot be reached. The call may or may not have had its effect.
        case disconnected
        case noSuchDomain
        case other
    }

    package let kind: Kind
    package let description: String
}

/// libvirt's C library. It is loaded at its first use, so nodes without guests need not have it installed.
package enum Library {
    /// Whether the library could be loaded. The first use starts its event loop, which runs until the process ends.
    package static var isInstalled: Bool {
        // `handle` is computed once, and the library may be installed while the process runs.
        dlopen("libvirt.so.0", RTLD_NOW | RTLD_LOCAL) != nil && handle != nil
    }

    private static let noSuchDomain: Int32 = 42

    private nonisolated(unsafe) static let handle: UnsafeMutableRawPointer? = {
        typealias Plain = @convention(c) () -> Int32
        typealias ErrorHandler = @convention(c) (OpaquePointer?, OpaquePointer?) -> Void
        typealias SetErrorHandler = @convention(c) (OpaquePointer?, ErrorHandler) -> Void
        guard let handle = dlopen("libvirt.so.0", RTLD_NOW | RTLD_LOCAL),
            let initialize = dlsym(handle, "virInitialize"), let setHandler = dlsym(handle, "virSetErrorFunc"),
            let register = dlsym(handle, "virEventRegisterDefaultImpl"),
            unsafeBitCast(initialize, to: Plain.self)() == 0, unsafeBitCast(register, to: Plain.self)() == 0
        else { return nil }
        // The default handler prints every error.
        unsafeBitCast(setHandler, to: SetErrorHandler.self)(nil) { _, _ in }
        let thread = try? ServiceThread(named: "libvirt events") {
            guard let run = try? function("virEventRunDefaultImpl") as Plain else { return }
            while true { if run() < 0 { sleep(1) } }
        }
        return thread == nil ? nil : handle
    }()

    /// The functions whose names begin with `virDomainQemu`. The library comes in the same package.
    private nonisolated(unsafe) static let qemuHandle = dlopen("libvirt-qemu.so.0", RTLD_NOW | RTLD_LOCAL)

    /// `Function` must be the `@convention(c)` type that libvirt's headers declare for the name.
    static func function<Function>(_ name: String) throws -> Function {
        guard let library = name.hasPrefix("virDomainQemu") ? qemuHandle : handle, let address = dlsym(library, name)
        else {
            throw LibvirtError(kind: .other, description: "libvirt.so.0 is missing or has no \(name).")
        }
        return unsafeBitCast(address, to: Function.self)
    }

    /// The error of this thread's last call. Any other call of libvirt resets it.
    static func lastError(isConnected: () -> Bool) -> LibvirtError {
        let code = try? function("virGetLastErrorCode") as @convention(c) () -> Int32
        let message = try? function("virGetLastErrorMessage") as @convention(c) () -> UnsafePointer<CChar>?
        let (isMissing, text) = (code?() == noSuchDomain, message?().map { String(cString: $0) } ?? "unknown error")
        let kind: LibvirtError.Kind = isMissing ? .noSuchDomain : isConnected() ? .other : .disconnected
        return LibvirtError(kind: kind, description: "libvirt: \(text)")
    }

    /// Calls a function that takes only an object, such as `virDomainFree`.
    @discardableResult
    static func call(_ name: String, _ object: OpaquePointer) -> Int32 {
        let call = try? function(name) as @convention(c) (OpaquePointer) -> Int32
        return call?(object) ?? -1
    }
}
