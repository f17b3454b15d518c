package import Daemon
import Glibc
package import HTTPServer

extension BufferBudget {
    /// The range of `--buffer-memory`, in MiB.
    package static let mebibytes = 16...(1 << 20)

    /// The budget of a process, with its metrics.
    ///
    /// - Parameter given: `--buffer-memory`; by default a quarter of the memory that the process may use.
    package static func make(mebibytes given: Int?, cores: Int, registry: MetricsRegistry) throws -> BufferBudget {
        let limit = given.map { $0 << 20 } ?? max(ProcessMemory.available() / 4, mebibytes.lowerBound << 20)
        // Documents are parsed and rendered, so the processors bound how many are of use at once.
        let documents = given == nil ? max(96 << 20, cores * (24 << 20)) : Int.max
        let budget = BufferBudget(limit: limit, documentLimit: documents)
        try registry.gauge("ringfort_buffer_bytes", "Bytes buffered for HTTP clients.") { Double(budget.used) }
        try registry.gauge("ringfort_buffer_limit_bytes", "The budget for those bytes.") { Double(budget.limit) }
        try registry.counter("ringfort_buffer_refusals_total", "Requests refused for lack of buffer memory.") {
            Double(budget.refusals)
        }
        try registry.counter("ringfort_buffer_evictions_total", "Stalled connections closed to free buffer memory.") {
            Double(budget.evictions)
        }
        return budget
    }
}

enum ProcessMemory {
    /// The least of physical memory, the data size limit, and the limits of the process's control groups.
    static func available() -> Int {
        var limits = controlGroupFiles().compactMap { lines(of: $0).first.flatMap { Int($0) } }
        var data = rlimit()
        if getrlimit(__rlimit_resource_t(RLIMIT_DATA.rawValue), &data) == 0 {
            limits.append(Int(clamping: data.rlim_cur))
        }
        return limits.reduce(sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE)), min)
    }

    /// The files that may hold a memory limit: those of the process's group and its ancestors, in cgroup v2 and v1.
    private static func controlGroupFiles() -> [String] {
        lines(of: "/proc/self/cgroup").flatMap { line -> [String] in
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, fields[1].isEmpty || fields[1] == "memory" else { return [] }
            let (root, file) = fields[1].isEmpty ? ("", "memory.max") : ("/memory", "memory.limit_in_bytes")
            let path = fields[2].split(separator: "/")
            return (0...path.count).map { "/sys/fs/cgroup\(root)/\(path.prefix($0).joined(separator: "/"))/\(file)" }
        }
    }

    /// Empty for a file that is absent or unreadable.
    private static func lines(of path: String) -> [Substring] {
        String(decoding: (try? AtomicFile.read(path, limit: 64 << 10)) ?? [], as: UTF8.self).split(separator: "\n")
    }
}
