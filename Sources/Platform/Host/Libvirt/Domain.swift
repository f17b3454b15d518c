import Glibc

/// A libvirt domain. Each method is the C function that it names, and throws `LibvirtError`.
package final class Domain {
    /// `virDomainState` with the reasons that matter.
    package enum State: Equatable, Sendable {
        /// Includes the short pauses while it is saved, migrated or shut down, a wait for space on a disk, and a panic.
        case running
        case paused
        /// Its process is being set up.
        case starting
        /// It has powered itself off.
        case shutDown
        case migrated
        /// Off for any other reason.
        case off

        /// Whether it has a process.
        package var isActive: Bool { self == .running || self == .paused || self == .starting }
    }

    /// The functions that take nothing but the domain.
    package enum Action: String {
        case create = "virDomainCreate"
        case destroy = "virDomainDestroy"
        case suspend = "virDomainSuspend"
        case resume = "virDomainResume"
        case abortJob = "virDomainAbortJob"
    }

    private typealias Text = UnsafePointer<CChar>
    private let pointer: OpaquePointer
    private let connection: Connection
    private static let affectLive: UInt32 = 1
    private static let force: UInt32 = 4

    init(_ pointer: OpaquePointer, on connection: Connection) {
        self.pointer = pointer
        self.connection = connection
    }

    deinit { Library.call("virDomainFree", pointer) }

    static func uuid(of domain: OpaquePointer) -> String? {
        typealias Call = @convention(c) (OpaquePointer, UnsafeMutablePointer<UInt8>) -> Int32
        var text = [UInt8](repeating: 0, count: 37)
        guard let call = try? Library.function("virDomainGetUUIDString") as Call, call(domain, &text) == 0 else {
            return nil
        }
        return String(decoding: text.dropLast(), as: UTF8.self)
    }

    // MARK: Power

    private func stateAndReason() throws -> (Int32, Int32) {
        let call:
            @convention(c) (OpaquePointer, UnsafeMutablePointer<Int32>, UnsafeMutablePointer<Int32>, UInt32) -> Int32 =
                try Library.function("virDomainGetState")
        var (state, reason): (Int32, Int32) = (0, 0)
        try connection.check(call(pointer, &state, &reason, 0))
        return (state, reason)
    }

    /// Whether QEMU has paused it because a disk had no room for a write. Resuming it repeats the write.
    package func waitsForSpace() throws -> Bool { try stateAndReason() == (3, 5) }

    /// Whether QEMU has paused it because its kernel has reported a panic. Resuming it lets the kernel go on.
    package func isHeldByPanic() throws -> Bool { try stateAndReason() == (6, 1) }

    package func state() throws -> State {
        switch try stateAndReason() {
        case (3, 2), (3, 3), (3, 5), (3, 8), (6, 1): return .running
        case (3, 11): return .starting
        case (3, _), (6, _), (7, _): return .paused
        case (5, 1): return .shutDown
        case (5, 4): return .migrated
        case (5, _): return .off
        default: return .running
        }
    }

    package func perform(_ action: Action) throws { try connection.check(Library.call(action.rawValue, pointer)) }
    package func pressPowerButton() throws { try call("virDomainShutdownFlags", flags: 1) }
    package func managedSave() throws { try call("virDomainManagedSave") }
    package func hasManagedSave() throws -> Bool { try call("virDomainHasManagedSaveImage") == 1 }
    package func removeManagedSave() throws { try call("virDomainManagedSaveRemove") }

    /// Removes its saved memory too, and leaves its UEFI variables.
    package func undefine() throws {
        // The test driver refuses the second flag.
        let (managedSave, keepNVRAM): (UInt32, UInt32) = (1, 8)
        try call("virDomainUndefineFlags", flags: managedSave | (try xml().contains("<nvram") ? keepNVRAM : 0))
    }

    // MARK: Devices

    /// The description of the running domain.
    package func xml() throws -> String {
        let call: @convention(c) (OpaquePointer, UInt32) -> UnsafeMutablePointer<CChar>? =
            try Library.function("virDomainGetXMLDesc")
        guard let text = call(pointer, 0) else { throw connection.lastError() }
        defer { free(text) }
        return String(cString: text)
    }

    package func attachDevice(xml: String) throws { try change("virDomainAttachDeviceFlags", xml) }

    /// Changes or ejects the medium of a drive, even if the guest has locked its tray.
    package func changeMedium(xml: String) throws {
        try change("virDomainUpdateDeviceFlags", xml, flags: Self.affectLive | Self.force)
    }

    /// Only asks the guest. The device is gone when `xml` no longer has it.
    package func detachDevice(alias: String) throws { try change("virDomainDetachDeviceAlias", alias) }

    /// Sends a QMP command to QEMU, and returns its response, which may be an error. Both are JSON.
    package func monitorCommand(_ command: String) throws -> String {
        typealias Output = UnsafeMutablePointer<CChar>?
        let call: @convention(c) (OpaquePointer, Text, UnsafeMutablePointer<Output>, UInt32) -> Int32 =
            try Library.function("virDomainQemuMonitorCommand")
        var response: Output = nil
        defer { free(response) }
        try connection.check(call(pointer, command, &response, 0))
        guard let response else { throw LibvirtError(kind: .other, description: "QEMU has sent no response.") }
        return String(cString: response)
    }

    /// How long QEMU has left the current command unanswered; zero if there is none. It does not wait for QEMU.
    package func monitorWait() throws -> Duration {
        typealias Call = @convention(c) (OpaquePointer, UnsafeMutablePointer<Int>, UInt32) -> Int32
        let call: Call = try Library.function("virDomainGetControlInfo")
        var info = [Int](repeating: 0, count: 2)
        try connection.check(call(pointer, &info, 0))
        let occupied = 2
        return info[0] & 0xFFFF_FFFF == occupied ? .milliseconds(info[1]) : .zero
    }

    /// A socket that is connected to the VNC server. The caller closes it.
    package func openGraphics() throws -> Int32 {
        let call: @convention(c) (OpaquePointer, UInt32, UInt32) -> Int32 =
            try Library.function("virDomainOpenGraphicsFD")
        return try connection.check(call(pointer, 0, 1))
    }

    // MARK: The guest agent

    package func setFileSystems(frozen: Bool) throws {
        let call: @convention(c) (OpaquePointer, OpaquePointer?, UInt32, UInt32) -> Int32 =
            try Library.function(frozen ? "virDomainFSFreeze" : "virDomainFSThaw")
        try connection.check(call(pointer, nil, 0, 0))
    }

    /// Without this, libvirt waits for the agent for ever.
    package func setAgentTimeout(seconds: Int32) throws {
        let call: @convention(c) (OpaquePointer, Int32, UInt32) -> Int32 =
            try Library.function("virDomainAgentSetResponseTimeout")
        try connection.check(call(pointer, seconds, 0))
    }

    package func setPassword(_ password: String, of user: String) throws {
        let call: @convention(c) (OpaquePointer, Text, Text, UInt32) -> Int32 =
            try Library.function("virDomainSetUserPassword")
        try connection.check(call(pointer, user, password, 0))
    }

    // MARK: Migration

    /// Moves the domain through libvirt's own connection to `uri`. It arrives paused, and is undefined here.
    ///
    /// - Parameter isLive: whether it keeps running while its memory is copied.
    package func migrate(to uri: String, isLive: Bool) throws {
        let call: @convention(c) (OpaquePointer, Text, OpaquePointer?, UInt32, UInt32) -> Int32 =
            try Library.function("virDomainMigrateToURI3")
        // PEER2PEER, TUNNELLED, PERSIST_DEST, UNDEFINE_SOURCE, PAUSED and ABORT_ON_ERROR; then LIVE and AUTO_CONVERGE.
        try connection.check(call(pointer, uri, nil, 0, 0x103E | (isLive ? 0x2001 : 0)))
    }

    package func hasJob() throws -> Bool {
        try connection.words(from: "virDomainGetJobInfo", of: pointer, count: 12)[0] & 0xFFFF_FFFF != 0
    }

    // MARK: Counters

    package func info() throws -> (memoryKiB: Int, vcpus: Int, cpuNanoseconds: Int) {
        let info = try connection.words(from: "virDomainGetInfo", of: pointer, count: 5)
        return (info[1], info[3] & 0xFFFF, info[4])
    }

    /// What libvirt knows of a domain's memory.
    package struct Memory: Sendable {
        /// Of its process.
        package let residentKiB: Int?
        /// What its balloon driver has last reported, and when, in seconds since 1970.
        package let usedKiB, reportedAt: Int?
    }

    package func memory() throws -> Memory {
        let call: @convention(c) (OpaquePointer, UnsafeMutablePointer<Int>, UInt32, UInt32) -> Int32 =
            try Library.function("virDomainMemoryStats")
        var pairs = [Int](repeating: 0, count: 2 * 13)
        let count = Int(try connection.check(call(pointer, &pairs, 13, 0)))
        // The guest chooses some of these values.
        func value(_ tag: Int) -> Int? {
            (0..<min(count, 13)).first { pairs[2 * $0] & 0xFFFF_FFFF == tag }.map { max(0, pairs[2 * $0 + 1]) }
        }
        let (unused, total, resident, usable, lastUpdate) = (4, 5, 7, 8, 9)
        let free = value(usable) ?? value(unused)
        return Memory(
            residentKiB: value(resident), usedKiB: free.flatMap { free in value(total).map { max(0, $0 - free) } },
            reportedAt: value(lastUpdate))
    }

    /// Read requests, bytes read, write requests, bytes written and errors.
    package func diskCounters(_ target: String) throws -> [Int] { try counters("virDomainBlockStats", target, 5) }

    /// Bytes, packets, errors and drops: first those received, then those sent.
    package func interfaceCounters(mac: String) throws -> [Int] { try counters("virDomainInterfaceStats", mac, 8) }

    private func counters(_ name: String, _ device: String, _ count: Int) throws -> [Int] {
        let call: @convention(c) (OpaquePointer, Text, UnsafeMutablePointer<Int>, Int) -> Int32 =
            try Library.function(name)
        var words = [Int](repeating: 0, count: count)
        try connection.check(call(pointer, device, &words, 8 * count))
        return words.map { max(0, $0) }
    }

    @discardableResult
    private func call(_ name: String, flags: UInt32 = 0) throws -> Int32 {
        let call: @convention(c) (OpaquePointer, UInt32) -> Int32 = try Library.function(name)
        return try connection.check(call(pointer, flags))
    }

    private func change(_ name: String, _ text: String, flags: UInt32 = Domain.affectLive) throws {
        let call: @convention(c) (OpaquePointer, Text, UInt32) -> Int32 = try Library.function(name)
        try connection.check(call(pointer, text, flags))
    }
}
