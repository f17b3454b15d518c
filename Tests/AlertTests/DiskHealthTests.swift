import Daemon
import Glibc
import PlatformKit
import Setup
import Synchronization
import Testing

@testable import Alerts
@testable import Diagnostics

struct DiskHealthTests {
    private static let failingATA = """
        {"model_name": "Disk", "serial_number": "S1", "smart_status": {"passed": false}, "ata_smart_attributes": {"table": [
          {"name": "Reallocated_Sector_Ct", "when_failed": "now", "raw": {"value": 4294967304, "string": "8 (1 0)"}},
          {"name": "Raw_Read_Error_Rate", "when_failed": "past", "raw": {"value": 9, "string": "9"}}]}}
        """

    private func finding(_ output: String) -> Finding? {
        SmartReport(output)?.finding(disk: "sda", users: ["device d1"])
    }

    @Test func aFailingDiskIsNamedAndAlerted() throws {
        let found = try #require(finding(Self.failingATA))
        let expected =
            "The disk /dev/sda (Disk S1) under device d1 reports that it is failing: Reallocated_Sector_Ct is past its "
            + "threshold, 8 reallocated sectors."
        #expect(found.message == expected)
        #expect(Alert.all(of: found, from: .init(part: .machine, node: "a")).map(\.key) == ["disk-failing/a/sda"])
    }

    @Test func verdictsOfNVMeAndSCSI() {
        let cases: [(output: String, check: String?)] = [
            (
                #"{"smart_status": {"passed": false, "nvme": {"value": 4, "reliability_degraded": true}}}"#,
                "disk-failing"
            ),
            (
                #"{"smart_status": {"passed": false, "nvme": {"value": 2, "temperature_above_or_below_threshold": true}}}"#,
                "disk-warning"
            ),
            (
                #"{"smart_status": {"passed": true}, "nvme_smart_health_information_log": {"media_errors": 3}}"#,
                "disk-warning"
            ),
            (
                #"{"smart_status": {"passed": false, "scsi": {"asc": 93, "ie_string": "FAILURE PREDICTION"}}}"#,
                "disk-failing"
            ),
            (#"{"smart_status": {"passed": false, "scsi": {"asc": 11, "ie_string": "Warning"}}}"#, "disk-warning"),
            (#"{"smart_status": {"passed": true}, "scsi_grown_defect_list": 0}"#, nil),
            (
                #"{"smartctl": {"exit_status": 2, "messages": [{"string": "Permission denied", "severity": "error"}]}}"#,
                nil
            ),
            ("=======> UNRECOGNIZED OPTION: json", nil),
        ]
        for (output, check) in cases { #expect(finding(output)?.check == check, "\(output)") }
    }

    @Test func aSleepingDiskKeepsItsReportAndAnotherInItsPlaceDoesNot() throws {
        let facts = Mutex(["/sys/block/sda/diskseq": "1", "/sys/block/sdb/device/vendor": "QEMU"])
        let output = Mutex(Self.failingATA)
        let calls = Mutex<[[String]]>([])
        let files = SystemFiles(
            read: { path in facts.withLock { $0[path] } }, list: { _ in ["sda", "sdb", "vda"] }, resolve: { $0 },
            run: { arguments in
                calls.withLock { $0.append(arguments) }
                return output.withLock { $0 }
            })
        let folder = "/tmp/ringfort-smart-\(getpid())-\(UInt32.random(in: 0...UInt32.max))"
        defer {
            unlink(folder + "/checked")
            rmdir(folder)
        }
        let records = SmartRecords(directory: folder, topology: DiskTopology(files))
        let users = [records.topology.allDisks[0]: ["device d1"]]
        func checks() -> [String] { records.findings(for: users, isInstalled: true).map(\.check) }
        #expect(!records.isCurrent && checks() == ["disk-health-unwatched"])
        try records.refresh()
        output.withLock { $0 = #"{"smartctl": {"exit_status": 2}}"# }
        try records.refresh()
        #expect(records.isCurrent)
        #expect(checks() == ["disk-failing"])
        let made = calls.withLock { $0 }
        let isGentle = made.allSatisfy { $0.contains("--nocheck=standby") && $0.last == "/dev/sda" }
        #expect(made.count == 2 && isGentle)
        facts.withLock { $0["/sys/block/sda/diskseq"] = "2" }
        try records.refresh()
        #expect(checks() == ["disk-health-unknown"])
    }

    @Test func aSystemDiskWithoutRoomIsAProblem() {
        func check(_ space: DiskSpace) -> String? { MachineHealth.finding(for: space, at: "/data")?.check }
        let size = 20 << 30
        #expect(check(DiskSpace(freeBytes: size / 10, totalBytes: size)) == nil)
        #expect(check(DiskSpace(freeBytes: size / 100, totalBytes: size)) == "system-disk-nearly-full")
        #expect(check(DiskSpace(freeBytes: 0, totalBytes: size)) == "system-disk-full")
        #expect(check(DiskSpace(freeBytes: size, totalBytes: size, freeFiles: 0)) == "system-disk-full")
        #expect(check(DiskSpace(freeBytes: size, totalBytes: size, isReadOnly: true)) == "system-disk-full")
    }
}
