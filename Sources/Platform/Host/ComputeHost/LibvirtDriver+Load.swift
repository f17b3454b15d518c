import Daemon
import Glibc
package import Hypervisor
import Synchronization

extension LibvirtDriver {
    package var load: HostLoad {
        var load = HostLoad.ofMachine
        load.conditions = state.withLock { $0.currentConditions() }
        return load
    }
}

extension HostLoad {
    fileprivate static var ofMachine: HostLoad {
        var (load, average) = (HostLoad(), 0.0)
        if getloadavg(&average, 1) == 1 {
            load.cpuPercent = Int(average * 100) / max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
        }
        let text = String(decoding: (try? AtomicFile.read("/proc/meminfo", limit: 1 << 16)) ?? [], as: UTF8.self)
        func kibibytes(_ name: String) -> Int {
            text.split(separator: "\n").first { $0.hasPrefix(name + ":") }.flatMap { Int($0.filter(\.isNumber)) } ?? 0
        }
        load.usedMemoryMiB = (kibibytes("MemTotal") - kibibytes("MemAvailable")) >> 10
        return load
    }
}
