import Hypervisor
import TestRun
import TestWorld
import Testing
import XML

@testable import ComputeHost

/// The description of a guest that libvirt gets.
struct DomainXMLTests {
    private let source = SimulatedTime(seed: TestRun.seed)

    private func id(_ number: Int) -> String { "00000000-0000-4000-8000-\(100_000_000_000 + number)" }

    private func disk(_ number: Int, _ device: String, boot: Int? = nil, isCDROM: Bool = false) -> GuestDisk {
        GuestDisk(
            volumeID: id(number), attachmentID: id(100 + number), device: device, bootIndex: boot, isCDROM: isCDROM)
    }

    private func guest(_ change: (inout GuestSpecification) -> Void = { _ in }) -> GuestSpecification {
        var guest = GuestSpecification(id: id(0), name: "web", number: 1, vcpus: 2, memoryMiB: 512)
        guest.disks = [disk(1, "/dev/vda", boot: 0)]
        guest.interfaces = [GuestInterface(portID: id(50), macAddress: "fa:16:3e:00:00:01", mtu: 1442)]
        change(&guest)
        return guest
    }

    private func domain(_ guest: GuestSpecification, _ type: HostConfiguration.VirtType = .kvm) throws -> XMLElement {
        let xml = try DomainXML(guest, virtType: type)
        let interfaces = guest.interfaces.map { xml.deviceDefaults.interface($0, tap: "tap0", hasOffloads: true) }
        return try XMLElement(parsing: Array(xml.text(interfaces: interfaces).utf8), maxElements: .max)
    }

    private func pick<Value>(_ values: [Value]) -> Value { values[source.random(below: values.count)] }

    @Test func aPlainGuestHasWhatItWasGiven() throws {
        let domain = try domain(guest())
        #expect(
            ["uuid", "title", "vcpu", "memory"].flatMap { domain[$0] }.map(\.string) == [id(0), "web", "2", "512"])
        #expect(domain.values("devices/disk/target", "dev") == ["vda"])
        #expect(domain.values("devices/disk/boot", "order") == ["1"])
        #expect(domain.values("devices/interface/mac", "address") == ["fa:16:3e:00:00:01"])
        #expect(domain.values("devices/interface/mtu", "size") == ["1442"])
        #expect(domain.values("devices/graphics/listen", "type") == ["none"])
    }

    @Test func aGuestCanReportItsMemoryAndAPanic() throws {
        let domain = try domain(guest())
        #expect(domain.values("devices/memballoon", "freePageReporting") == ["on"])
        #expect(domain.values("devices/memballoon/stats", "period") == ["5"])
        #expect(domain["devices/panic"].count == 1 && domain["on_crash"].map(\.string) == ["preserve"])
        let withHugePages = try DomainXML(guest(), virtType: .kvm).text(interfaces: [], pageKiB: 2048)
        #expect(withHugePages.contains("freePageReporting='off'"))
    }

    @Test(arguments: [HostConfiguration.VirtType.kvm, .qemu])
    func optionalHardwareIsAdded(type: HostConfiguration.VirtType) throws {
        let guest = guest {
            $0.vcpus = 4
            ($0.options.numaNodes, $0.options.soundModel, $0.options.usbModel) = (2, "ich9", "qemu-xhci")
        }
        let domain = try domain(guest, type)
        #expect(["cpus", "memory"].flatMap { domain.values("cpu/numa/cell", $0) } == ["0-1", "2-3", "256", "256"])
        #expect(["sound", "controller"].flatMap { domain.values("devices/\($0)", "model") } == ["ich9", "qemu-xhci"])
    }

    @Test func usersTextStaysText() throws {
        // What goes in, and what a parser must read. Combining marks must not hide the character before them.
        let kept = [
            "<", ">", "&", "'", "\"", "&amp;", "&#60;", "]]>", "<!--", "</title>", "<b/>", "<\u{338}", "é😀", "a ",
        ]
        let pieces = kept.map { ($0, $0) } + ["\0", "\n", "\r", "\u{1B}", "\u{FFFE}", "\u{FFFF}"].map { ($0, " ") }
        func domain(with text: String) throws -> XMLElement {
            try self.domain(
                guest {
                    $0.name = text
                    $0.kernel = BootFile(imageID: id(60)) { _ in }
                    $0.imageProperties = ["os_command_line": text, "os_type": text, "other": text]
                    $0.extraSpecs = ["other": text]
                })
        }
        let outline = try domain(with: "plain").outline
        for _ in 0..<100 {
            let chosen = (0...source.random(below: 8)).map { _ in pick(pieces) }
            let found = try domain(with: chosen.map(\.0).joined())
            let expected = Array(chosen.map(\.1).joined().utf8)
            let texts = (found["title"] + found["os/cmdline"]).map(\.text)
            try #require(texts == [expected, expected], "seed \(TestRun.seed)")
            try #require(found.outline == outline, "seed \(TestRun.seed)")
        }
    }

    @Test func valuesThatAreNotEscapedAreRefused() {
        let text = "a'/><b c='"
        var changes: [(inout GuestSpecification) -> Void] = [
            { $0.id = text }, { $0.disks[0].volumeID = text }, { $0.disks[0].attachmentID = text },
            { $0.disks[0].device = "vd" + text }, { $0.disks[0].bus = text }, { $0.interfaces[0].portID = text },
            { $0.interfaces[0].macAddress = "fa:16:3e:00:00:'>" }, { $0.kernel = BootFile(imageID: text) { _ in } },
            { $0.ramdisk = BootFile(imageID: text) { _ in } }, { $0.extraSpecs["quota:disk_read_bytes_sec"] = text },
        ]
        for name in GuestOptions.models.keys { changes.append { $0.imageProperties[name] = text } }
        for (index, change) in changes.enumerated() {
            #expect(throws: HypervisorError.self, "change \(index)") { try DomainXML(guest(change), virtType: .kvm) }
        }
    }

    @Test func impossibleHardwareIsRefused() {
        let changes: [(inout GuestSpecification) -> Void] = [
            { $0.vcpus = 0 }, { $0.vcpus = 256 }, { $0.memoryMiB = 0 }, { $0.interfaces[0].mtu = 67 },
            { $0.disks.append(disk(2, "sda")) }, { $0.disks.append(disk(1, "vdb")) },
            { $0.options.tpm = GuestOptions.TPM(version: .two, model: .crb) },
        ]
        for (index, change) in changes.enumerated() {
            #expect(throws: HypervisorError.self, "change \(index)") { try DomainXML(guest(change), virtType: .kvm) }
        }
    }

    @Test func disksBootInTheOrderOfTheirIndexesUnlessThereIsAKernel() throws {
        var guest = guest { $0.disks = [disk(1, "vda", boot: 5), disk(2, "vdb", boot: -1), disk(3, "vdc", boot: 0)] }
        #expect(try domain(guest)["devices/disk"].map { $0.values("boot", "order") } == [["2"], [], ["1"]])
        guest.kernel = BootFile(imageID: id(60)) { _ in }
        #expect(try domain(guest)["devices/disk/boot"].isEmpty)
    }

    @Test func secureBootGetsSystemManagementModeAndHidesItsVolume() throws {
        let domain = try domain(
            guest {
                $0.imageProperties["hw_firmware_type"] = "uefi"
                $0.options.firmware = .secureBoot
                $0.disks.append(disk(2, GuestDisk.firmwareDevice))
            })
        #expect(domain.values("os/type", "machine") == ["q35"])
        #expect(domain.values("os/loader", "secure") == ["yes"])
        #expect(domain.values("features/smm", "state") == ["on"])
        #expect(domain["devices/disk"].count == 1)
    }

    @Test func anyMixOfModelsGivesEachDiskItsOwnNameAndAddress() throws {
        for _ in 0..<100 {
            let guest = guest { guest in
                for (name, values) in GuestOptions.models.sorted(by: { $0.key < $1.key }) {
                    guest.imageProperties[name] = pick(values)
                }
                guest.imageProperties["os_type"] = pick(["linux", "windows"])
                guest.configDrive = pick([[:], ["file": []]])
                guest.options.watchdog = pick([nil, .reset])
                guest.options.hasUSBTablet = pick([false, true])
                guest.disks = ["b", "c", "aa"].enumerated().map {
                    disk($0 + 1, "vd\($1)", isCDROM: pick([false, true]))
                }
            }
            let domain = try domain(guest, pick([.kvm, .qemu]))
            let disks = domain["devices/disk"]
            let count = guest.disks.count + guest.configDrive.count
            try #require(Set(domain.values("devices/disk/target", "dev")).count == count, "seed \(TestRun.seed)")
            let addresses = disks.flatMap { disk in
                disk["address"].map { "\(disk.values("target", "bus")) \($0.outline)" }
            }
            try #require(Set(addresses).count == addresses.count, "seed \(TestRun.seed)")
            if domain.values("devices/disk/target", "bus").contains("scsi") {
                try #require(domain.values("devices/controller", "type").contains("scsi"), "seed \(TestRun.seed)")
            }
        }
    }
}
