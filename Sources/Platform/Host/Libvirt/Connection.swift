import Glibc

/// A connection to libvirt. Calls block, may come from any thread, and throw `LibvirtError`.
package final class Connection: @unchecked Sendable {
    // Unchecked: libvirt's objects are thread-safe, and `callbacks` is only set in the initializer.
    private let pointer: OpaquePointer
    private var callbacks: [Int32] = []

    /// The machine that libvirt runs on.
    package struct Node: Sendable {
        package let processors: Int
        package let memoryMiB: Int
        package let hypervisorVersion: Int
    }

    /// What a domain's state does not show afterwards.
    package enum Event: Sendable { case shutdownByGuest, shutdownByHost, reset }

    package typealias Observer = @Sendable (_ uuid: String, Event?) -> Void

    private final class Receiver {
        let changed: Observer
        init(_ changed: @escaping Observer) { self.changed = changed }

        static func pass(_ event: Event?, of domain: OpaquePointer, to context: UnsafeRawPointer) {
            guard let id = Domain.uuid(of: domain) else { return }
            Unmanaged<Receiver>.fromOpaque(context).takeUnretainedValue().changed(id, event)
        }
    }

    /// - Parameter changed: gets the UUID of a domain that has started, stopped, paused, resumed or been reset. It
    ///   runs on libvirt's event loop and must not block.
    package init(uri: String, changed: @escaping Observer) throws {
        let open: @convention(c) (UnsafePointer<CChar>) -> OpaquePointer? = try Library.function("virConnectOpen")
        guard let pointer = open(uri) else { throw Library.lastError { false } }
        self.pointer = pointer
        typealias Lifecycle = @convention(c) (OpaquePointer, OpaquePointer, Int32, Int32, UnsafeRawPointer) -> Int32
        typealias Reboot = @convention(c) (OpaquePointer, OpaquePointer, UnsafeRawPointer) -> Void
        typealias Release = @convention(c) (UnsafeRawPointer) -> Void
        let register:
            @convention(c) (OpaquePointer, OpaquePointer?, Int32, UnsafeRawPointer, UnsafeRawPointer, Release) -> Int32 =
                try Library.function("virConnectDomainEventRegisterAny")
        let lifecycle: Lifecycle = { _, domain, event, detail, context in
            // VIR_DOMAIN_EVENT_SHUTDOWN and VIR_DOMAIN_EVENT_SHUTDOWN_HOST
            Receiver.pass(event != 6 ? nil : detail == 2 ? .shutdownByHost : .shutdownByGuest, of: domain, to: context)
            return 0
        }
        let reboot: Reboot = { _, domain, context in Receiver.pass(.reset, of: domain, to: context) }
        // In the order of virDomainEventID, which also says how libvirt calls each.
        let handlers = [
            unsafeBitCast(lifecycle, to: UnsafeRawPointer.self), unsafeBitCast(reboot, to: UnsafeRawPointer.self),
        ]
        for (id, handler) in handlers.enumerated() {
            let receiver = Unmanaged.passRetained(Receiver(changed)).toOpaque()
            let callback = register(pointer, nil, Int32(id), handler, receiver) {
                Unmanaged<Receiver>.fromOpaque($0).release()
            }
            callbacks.append(try check(callback))
        }
    }

    deinit {
        typealias Deregister = @convention(c) (OpaquePointer, Int32) -> Int32
        if let deregister = try? Library.function("virConnectDomainEventDeregisterAny") as Deregister {
            for callback in callbacks { _ = deregister(pointer, callback) }
        }
        Library.call("virConnectClose", pointer)
    }

    /// False for good once the daemon has gone.
    package var isAlive: Bool { Library.call("virConnectIsAlive", pointer) == 1 }

    package func node() throws -> Node {
        // virNodeInfo has 32 characters, the memory in KiB, and then the number of processors.
        let info = try words(from: "virNodeGetInfo", of: pointer, count: 8)
        return Node(
            processors: info[5] & 0xFFFF_FFFF, memoryMiB: info[4] >> 10,
            hypervisorVersion: try words(from: "virConnectGetVersion", of: pointer, count: 1)[0])
    }

    /// The `<cpu>` element of what `host-model` gives guests here; `nil` if libvirt does not know.
    package func hostProcessor(emulator: String, virtType: String) throws -> String? {
        typealias Text = UnsafePointer<CChar>?
        let call: @convention(c) (OpaquePointer, Text, Text, Text, Text, UInt32) -> UnsafeMutablePointer<CChar>? =
            try Library.function("virConnectGetDomainCapabilities")
        let all = try take(call(pointer, emulator, "x86_64", nil, virtType, 0))
        guard let start = all.firstRange(of: "<mode name='host-model' supported='yes'>"),
            let end = all[start.upperBound...].firstRange(of: "</mode>")
        else { return nil }
        return
            "<cpu>\(all[start.upperBound..<end.lowerBound].split(whereSeparator: \.isWhitespace).joined(separator: " "))</cpu>"
    }

    /// The `<cpu>` element with the migratable features that all of these processors have.
    package func commonProcessor(of processors: [String], emulator: String, virtType: String) throws -> String {
        typealias Text = UnsafePointer<CChar>?
        let call:
            @convention(c) (OpaquePointer, Text, Text, Text, Text, UnsafePointer<Text>, UInt32, UInt32) ->
                UnsafeMutablePointer<CChar>? = try Library.function("virConnectBaselineHypervisorCPU")
        let texts = processors.map { strdup($0) }
        defer { for text in texts { free(text) } }
        let migratable: UInt32 = 2
        return try take(
            call(
                pointer, emulator, "x86_64", nil, virtType, texts.map { UnsafePointer($0) }, UInt32(texts.count),
                migratable))
    }

    private func take(_ text: UnsafeMutablePointer<CChar>?) throws -> String {
        guard let text else { throw lastError() }
        defer { free(text) }
        return String(cString: text)
    }

    /// `nil` if there is no such domain.
    package func domain(_ uuid: String) throws -> Domain? {
        do { return try domain(from: "virDomainLookupByUUIDString", uuid) } catch let error as LibvirtError
            where error.kind == .noSuchDomain
        { return nil }
    }

    /// Creates or replaces the persistent definition of a domain.
    package func define(xml: String) throws -> Domain { try domain(from: "virDomainDefineXML", xml) }

    private func domain(from name: String, _ text: String) throws -> Domain {
        let call: @convention(c) (OpaquePointer, UnsafePointer<CChar>) -> OpaquePointer? = try Library.function(name)
        guard let domain = call(pointer, text) else { throw lastError() }
        return Domain(domain, on: self)
    }

    /// Calls a function that fills a structure, and returns that as 64-bit words.
    func words(from name: String, of object: OpaquePointer, count: Int) throws -> [Int] {
        let call: @convention(c) (OpaquePointer, UnsafeMutablePointer<Int>) -> Int32 = try Library.function(name)
        var words = [Int](repeating: 0, count: count)
        try check(call(object, &words))
        return words
    }

    @discardableResult
    func check(_ result: Int32) throws -> Int32 {
        guard result >= 0 else { throw lastError() }
        return result
    }

    func lastError() -> LibvirtError { Library.lastError { isAlive } }
}
