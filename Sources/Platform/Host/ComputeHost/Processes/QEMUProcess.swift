import Daemon
import Glibc

/// A guest's running QEMU, as `/proc` shows it.
struct QEMUProcess {
    let id: Int32

    private static let maxProcessors = 4096

    /// `nil` if the process in libvirt's file is gone or is not that guest's.
    init?(guest: String, runDirectory: String) {
        guard let id = Int32(Files.text("\(runDirectory)/qemu/ringfort-\(guest).pid").prefix(while: \.isNumber)),
            Files.text("/proc/\(id)/cmdline").contains(guest)
        else { return nil }
        self.id = id
    }

    /// The processors that this node may use.
    static var processors: [Int] { affinity(of: getpid()) }

    /// The processor of each vCPU that has one for itself, apart from those of the main thread.
    var pinnedProcessors: [Int] {
        let shared = Self.affinity(of: id)
        let vcpus = threads.compactMap { thread in thread.vcpu.map { (number: $0, id: thread.id) } }
        return vcpus.sorted { $0.number < $1.number }.compactMap { vcpu -> Int? in
            let own = Self.affinity(of: vcpu.id)
            return own.count == 1 && !shared.contains(own[0]) ? own[0] : nil
        }
    }

    private static func affinity(of thread: Int32) -> [Int] {
        var mask = [UInt64](repeating: 0, count: maxProcessors / 64)
        _ = mask.withUnsafeMutableBytes { function("sched_getaffinity")?(thread, $0.count, $0.baseAddress) }
        return (0..<maxProcessors).filter { mask[$0 / 64] >> UInt64($0 % 64) & 1 == 1 }
    }

    /// What its main thread, which answers libvirt, is doing.
    var activity: StallWatch.Activity {
        // The state follows the program's name, which is in parentheses.
        switch Files.text("/proc/\(id)/stat").split(separator: ")").last?.dropFirst().first {
        case "T", "t": .stopped
        case "R": .runnable
        default: .waiting
        }
    }

    var hasHugePages: Bool {
        let line = Files.text("/proc/\(id)/status").split(separator: "\n").first { $0.hasPrefix("HugetlbPages:") }
        return line?.contains { $0.isNumber && $0 != "0" } == true
    }

    /// Each thread, with the number of the vCPU that it runs. QEMU names those like `CPU 0/KVM`.
    var threads: [(id: Int32, vcpu: Int?)] {
        ((try? DirectoryListing.names(in: "/proc/\(id)/task")) ?? []).compactMap { Int32($0) }.map { thread in
            let name = Files.text("/proc/\(id)/task/\(thread)/comm")
            return (thread, name.hasPrefix("CPU ") ? Int(name.dropFirst(4).prefix(while: \.isNumber)) : nil)
        }
    }

    static func bind(_ thread: Int32, to processors: [Int]) throws {
        var mask = [UInt64](repeating: 0, count: maxProcessors / 64)
        for processor in processors { mask[processor / 64] |= 1 << UInt64(processor % 64) }
        let result = mask.withUnsafeMutableBytes { function("sched_setaffinity")?(thread, $0.count, $0.baseAddress) }
        if result != 0, errno != ESRCH { throw FileError(operation: "pin", path: "thread \(thread)", code: errno) }
    }

    private typealias Affinity = @convention(c) (Int32, Int, UnsafeMutableRawPointer?) -> Int32

    /// Swift's Glibc module does not declare GNU extensions.
    private static func function(_ name: String) -> Affinity? {
        dlsym(nil, name).map { unsafeBitCast($0, to: Affinity.self) }
    }
}
