import JSON
import PlatformKit

/// What the machines have, and how much of it is in use, whatever the quotas say.
struct CapacityView {
    let page: Page

    var view: View {
        get throws {
            let meters = try (page.has("compute") ? hostMeters() : []) + [storageMeter()]
            return ["template": "meters", "meters": meters.compactMap { $0 }, "isWide": true]
        }
    }

    private func hostMeters() throws -> [View?] {
        // A host that is down reports no load, and adds no capacity.
        let hosts = try page.api.json("GET", "/compute/v2.1/ringfort/nodes").at(["nodes"]).elements
            .filter { $0["cpu_percent"]?.quantity != nil }
        func values(_ name: String) -> [Double] { hosts.map { $0[name]?.quantity ?? 0 } }
        func sum(_ name: String) -> Double { values(name).reduce(0, +) }
        let load = zip(values("cpus"), values("cpu_percent")).map { $0 * min($1, 100) / 100 }.reduce(0, +)
        return [
            meter("CPUs in use", used: load, of: sum("cpus"), unit: ""),
            meter("Memory in use", used: sum("used_memory_mb"), of: sum("memory_mb"), unit: "MiB"),
            meter("Memory allocated", used: sum("allocated_memory_mb"), of: sum("memory_mb"), unit: "MiB"),
        ]
    }

    private func storageMeter() throws -> View? {
        let capacity = try page.api.json("GET", "/store/v1/status").at(["capacity"])
        guard let used = capacity["usable_used_bytes"]?.quantity, let total = capacity["usable_total_bytes"]?.quantity
        else { return nil }
        return meter("Storage in use", used: used, of: total, unit: "B")
    }

    private func meter(_ label: String, used: Double, of total: Double, unit: String) -> View? {
        guard total > 0 else { return nil }
        let percent = Int((min(max(used / total, 0), 1) * 100).rounded(.up))
        return [
            "label": label, "used": Format.amount(used, unit: unit), "limit": Format.amount(total, unit: unit),
            "free": Format.amount(max(total - used, 0), unit: unit), "percent": percent > 0 ? "\(percent)" : nil,
            "class": percent >= 90 ? "bad" : "",
        ]
    }
}
