import DeviceLog
package import JSON
package import StorageWire

/// The space of a device's file system that can hold data. All figures of capacity are made of these.
package struct DeviceRoom: Equatable {
    /// Without the store's reserve, and without what the file system withholds.
    package let total: Int64
    /// 0 once the device refuses new data.
    package let free: Int64

    package init(_ status: DeviceStatus, _ fileSystem: FileSystemFacts?) {
        let size = max(0, status.totalBytes)
        let reserve = SpaceGauge.defaultReserve(total: size)
        free = status.state == "full" ? 0 : max(reserve, min(status.freeBytes, size)) - reserve
        total = max(free, size - reserve - min(max(0, fileSystem?.withheldBytes ?? 0), size))
    }

    /// By the store and by anything else on the file system.
    package var used: Int64 { total - free }
    package var usedShare: Double { total > 0 ? Double(used) / Double(total) : 1 }

    package var json: JSONValue {
        JSONValue(fields: ["usable_total_bytes": total, "usable_free_bytes": free, "used_bytes": used])
    }
}
