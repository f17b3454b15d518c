import JSON
import Monitoring

/// A disk's own verdict on its health, from the output of `smartctl --json`. Does no I/O.
struct SmartReport {
    private let json: JSONValue
    private let hasPassed: Bool

    /// ATA attributes whose raw value counts bad sectors. They go by name, because vendors use the ids for other things.
    private static let sectorCounts = [
        "Reallocated_Sector_Ct": "reallocated sectors", "Current_Pending_Sector": "pending sectors",
        "Offline_Uncorrectable": "unreadable sectors",
    ]
    private static let nvmeWarnings = [
        ("spare_below_threshold", "its spare blocks are used up"),
        ("reliability_degraded", "its reliability is degraded"),
        ("media_read_only", "it is read-only"),
        ("volatile_memory_backup_failed", "its power-loss protection has failed"),
    ]
    /// NVMe's critical warning about the temperature, and SCSI's additional sense code for warnings.
    private static let (nvmeTemperature, scsiWarning) = (2, 0x0B)

    /// `nil` without a verdict: the disk sleeps, has no SMART, or may not be opened.
    init?(_ output: String) {
        guard let json = try? JSONValue(parsing: Array(output.utf8)),
            case .bool(let hasPassed)? = json["smart_status"]?["passed"]
        else { return nil }
        self.json = json
        self.hasPassed = hasPassed
    }

    /// - Parameters:
    ///   - disk: the kernel's name.
    ///   - users: what is on it, such as `device d1`.
    func finding(disk: String, users: [String]) -> Finding? {
        let label = [json["model_name"] ?? json["scsi_model_name"], json["serial_number"]].compactMap { $0?.string }
            .joined(separator: " ")
        let subject = "The disk /dev/\(disk) (\(label.line(maxBytes: 100))) under \(Finding.list(users))"
        let details = (symptoms + defects).joined(separator: ", ").line(maxBytes: 400)
        let look = "`smartctl -x /dev/\(disk)` has the details."
        if isFailing {
            return Finding.problem(
                "disk-failing", "\(subject) reports that it is failing\(details.isEmpty ? "" : ": " + details).",
                fix: "Replace it. For a device, run `ringfort device replace NAME --with PATH`. \(look)"
            ).about([disk])
        }
        guard !details.isEmpty else { return nil }
        return Finding.note(
            "disk-warning", "\(subject) reports: \(details).", fix: "Replace it if that gets worse. \(look)"
        ).about([disk])
    }

    private var status: JSONValue? { json["smart_status"] }
    private var attributes: [JSONValue] { json["ata_smart_attributes"]?["table"]?.array ?? [] }

    /// smartctl also fails a disk that is merely too warm.
    private var isFailing: Bool {
        !hasPassed && status?["nvme"]?["value"]?.integer != Self.nvmeTemperature
            && status?["scsi"]?["asc"]?.integer != Self.scsiWarning
    }

    private var symptoms: [String] {
        let nvme = status?["nvme"]
        var found = Self.nvmeWarnings.filter { nvme?[$0.0] == JSONValue.bool(true) }.map { $0.1 }
        if nvme?["temperature_above_or_below_threshold"] == JSONValue.bool(true) {
            found.append("its temperature is out of range")
        }
        if let text = status?["scsi"]?["ie_string"]?.string { found.append(text) }
        for attribute in attributes where attribute["when_failed"]?.string == "now" {
            if let name = attribute["name"]?.string { found.append("\(name) is past its threshold") }
        }
        return found
    }

    private var defects: [String] {
        let nvme = json["nvme_smart_health_information_log"]
        var counts: [(Int?, String)] = [
            (nvme?["media_errors"]?.integer, "media errors"),
            (json["scsi_grown_defect_list"]?.integer, "grown defects"),
        ]
        for attribute in attributes {
            // The raw number may have other counters in its upper bytes. The string begins with the one that is meant.
            guard let name = attribute["name"]?.string, let unit = Self.sectorCounts[name],
                let raw = attribute["raw"]?["string"]?.string
            else { continue }
            counts.append((Int(raw.prefix(while: \.isNumber)), unit))
        }
        var found: [String] = []
        for case (let count?, let unit) in counts where count > 0 { found.append("\(count) \(unit)") }
        if let used = nvme?["percentage_used"]?.integer, used >= 100 {
            found.append("\(used) % of its endurance is used")
        }
        return found
    }
}
