import ArgumentParser
import Diagnostics
import Glibc

extension DeviceCommand {
    /// What `ringfort-smart.timer` runs.
    struct RecordHealth: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "record-health", abstract: "Record smartctl's reports on this machine's disks for the node.",
            shouldDisplay: false)

        func run() throws {
            guard geteuid() == 0 else { throw CommandError("this command needs root: run it with sudo") }
            guard SmartRecords.isInstalled else { throw CommandError("smartctl is missing: install smartmontools") }
            try SmartRecords.system.refresh()
        }
    }
}
