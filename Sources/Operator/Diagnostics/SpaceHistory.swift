package import ClusterMap
import JSON
import Ring

/// The free space of a node's devices, hour by hour for a week. Does no I/O.
///
/// It begins again when the cluster's layout changes: a rebalance is no growth, and each disk fills at another rate
/// after it.
package struct SpaceHistory: StoredValue, Equatable {
    /// How fast a file system has filled.
    package struct Growth: StoredValue, Equatable {
        /// Negative if it has emptied.
        package let bytes: Int64
        package let seconds: Int64

        package init(bytes: Int64, seconds: Int64) {
            self.bytes = bytes
            self.seconds = seconds
        }
    }

    private struct Sample: StoredValue, Equatable {
        /// Seconds since 1970.
        let time: Int64
        /// By device id.
        let free: [String: Int64]
    }

    private static let (hour, day, week): (Int64, Int64, Int64) = (3_600, 86_400, 7 * 86_400)

    private var layout = ""
    private var samples: [Sample] = []

    package init() {}

    /// What decides each device's share of new data; `nil` while data moves between them.
    package static func layout(of map: ClusterMap) -> String? {
        guard map.previous == nil else { return nil }
        let devices = map.devices.map { "\($0.id):\($0.state == .active ? $0.weight : 0)" }
        let policies = zip(map.policies, map.builders.objects).filter { $0.0.isDefault }.map {
            "\($0.erasure?.description ?? "\($1.replicas)"):\($0.deviceClass?.rawValue ?? "any")"
        }
        return (policies + devices).joined(separator: " ")
    }

    /// Adds a sample if one is due.
    ///
    /// - Parameter free: by device id.
    package mutating func record(_ free: [Int: Int64], layout: String?, now: Int64) {
        if layout ?? "" != self.layout { (self.layout, samples) = (layout ?? "", []) }
        samples.removeAll { !(now - Self.week...now).contains($0.time) }
        guard layout != nil, !free.isEmpty, samples.last.map({ now - $0.time >= Self.hour }) ?? true else { return }
        samples.append(Sample(time: now, free: Dictionary(uniqueKeysWithValues: free.map { ("\($0)", $1) })))
    }

    /// Over the last week. If that shows none, over the last day, so that one large deletion does not hide it for a
    /// week. `nil` until the device has been watched for an hour.
    package func growth(of device: Int, free: Int64, layout: String?, now: Int64) -> Growth? {
        func growth(within span: Int64) -> Growth? {
            let first = samples.first {
                (now - span...now - Self.hour).contains($0.time) && $0.free["\(device)"] != nil
            }
            return first.map { Growth(bytes: $0.free["\(device)", default: free] &- free, seconds: now - $0.time) }
        }
        guard layout == self.layout, let long = growth(within: Self.week) else { return nil }
        guard long.bytes <= 0, let short = growth(within: Self.day), short.bytes > 0 else { return long }
        return short
    }
}
