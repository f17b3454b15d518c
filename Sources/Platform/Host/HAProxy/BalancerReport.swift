/// What a host tells the networking service about its HAProxy processes.
package struct BalancerReport: Sendable, Codable {
    /// One load balancer.
    package struct Process: Equatable, Sendable, Codable {
        /// Of the last plan that the host has carried out, or has failed to.
        package var serial = 0
        package var hasFailed = false
        /// A replaced process is still finishing its connections.
        package var isDraining = false
        /// Those that accept connections.
        package var listeners: Set<String> = []
        /// Whether each monitored member responds.
        package var health: [String: Bool] = [:]
        /// By listener: the open connections, and the rest since the last report that was accepted.
        package var traffic: [String: Traffic] = [:]

        package init() {}
    }

    package let host: String
    package let hasHAProxy: Bool
    package var processes: [String: Process] = [:]
    /// The serials of the plans that the host has, and need not be sent.
    package var knownSerials: [String: Int] = [:]

    /// Whether it adds to a listener's statistics.
    package var hasCounts: Bool { processes.values.contains { $0.traffic.values.contains(where: \.hasCounts) } }

    package init(host: String, hasHAProxy: Bool) { (self.host, self.hasHAProxy) = (host, hasHAProxy) }
}

/// The service's response: all load balancers of the host.
package typealias BalancerAssignments = [String: BalancerAssignment]

package enum BalancerAssignment: Sendable {
    /// The host goes on with what it has.
    case unchanged
    case plan(BalancerPlan)
}

/// A listener's counters.
package struct Traffic: Equatable, Sendable, Codable {
    package var bytesIn = 0, bytesOut = 0, connections = 0, errors = 0, openConnections = 0

    package init() {}

    package var hasCounts: Bool { bytesIn > 0 || bytesOut > 0 || connections > 0 || errors > 0 }

    /// Adds what has been counted between two readings.
    package mutating func add(from old: Traffic, to new: Traffic) {
        for counter in [\Traffic.bytesIn, \.bytesOut, \.connections, \.errors] {
            self[keyPath: counter] += max(0, new[keyPath: counter] - old[keyPath: counter])
        }
        openConnections = new.openConnections
    }
}

/// The output of HAProxy's `show stat`.
package struct HAProxyStatistics: Sendable {
    /// By listener.
    package private(set) var traffic: [String: Traffic] = [:]
    /// By member, once it has been checked. One that several listeners use is down if any of their checks says so.
    package private(set) var health: [String: Bool] = [:]

    package init(csv: String) {
        let lines = csv.utf8.split(separator: UInt8(ascii: "\n")).map { line in
            line.split(separator: UInt8(ascii: ","), omittingEmptySubsequences: false)
        }
        let names = (lines.first ?? []).map { String(decoding: $0, as: UTF8.self) }
        let columns = Dictionary(zip(names, 0...)) { first, _ in first }
        for line in lines.dropFirst() {
            func text(_ name: String) -> String {
                columns[name].flatMap { $0 < line.count ? String(decoding: line[$0], as: UTF8.self) : nil } ?? ""
            }
            if text("svname") == "FRONTEND" {
                var counts = Traffic()
                (counts.bytesIn, counts.bytesOut) = (Int(text("bin")) ?? 0, Int(text("bout")) ?? 0)
                (counts.connections, counts.errors) = (Int(text("stot")) ?? 0, Int(text("ereq")) ?? 0)
                counts.openConnections = Int(text("scur")) ?? 0
                traffic[text("# pxname")] = counts
            } else if !text("check_status").isEmpty, !text("check_status").hasSuffix("INI") {
                let member = String(text("svname").prefix { $0 != "." })
                health[member] = health[member] != false && !text("status").hasPrefix("DOWN")
            }
        }
    }
}
