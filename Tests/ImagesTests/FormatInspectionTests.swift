import Testing

@testable import DiskImages
@testable import Images

@Suite struct FormatInspectionTests {
    private func look(_ bytes: [UInt8]) -> FormatInspection {
        var inspection = FormatInspection()
        // In pieces, as they come.
        for start in stride(from: 0, to: bytes.count, by: 1000) {
            inspection.add(bytes[start..<min(start + 1000, bytes.count)])
        }
        return inspection
    }

    /// The head of a qcow2 (QEMU, docs/interop/qcow2.txt).
    private func qcow2(version: UInt8 = 3, backing: UInt8 = 0, features: UInt8 = 0) -> [UInt8] {
        var head = [UInt8](repeating: 0, count: 512)
        head.replaceSubrange(0..<8, with: [0x51, 0x46, 0x49, 0xFB, 0, 0, 0, version])
        head[15] = backing
        // 1 MiB
        head[29] = 0x10
        head[79] = features
        return head
    }

    /// A sparse disk of VMware's, with its description.
    private func vmdk(capacity: UInt8 = 1, kind: String = "monolithicSparse", more: String = "") -> [UInt8] {
        var head = Array("KDMV".utf8) + [UInt8](repeating: 0, count: 508)
        head[13] = capacity
        // The description follows.
        head[28] = 1
        return head + "# Disk DescriptorFile\nversion=1\ncreateType=\"\(kind)\"\n\(more)".utf8
    }

    @Test(arguments: [64, 300, 2048, 2049])
    func aLargeDescriptorIsReadToItsEnd(sectors: Int) {
        var disk = vmdk()
        disk.replaceSubrange(36..<38, with: [UInt8(sectors & 255), UInt8(sectors >> 8)])
        let end = 512 + sectors * 512
        disk += [UInt8](repeating: 0, count: end + 512 - disk.count)
        #expect((look(disk).refusal(of: "vmdk", in: "bare") == nil) == (sectors <= 2048))
        let extent = Array("RW 1 FLAT \"x\" 0".utf8)
        disk.replaceSubrange(end - extent.count..<end, with: extent)
        #expect(look(disk).refusal(of: "vmdk", in: "bare") != nil)
    }

    @Test func aCapacityThatOverflowsIsNoSize() {
        var disk = vmdk()
        disk[19] = 1
        #expect(look(disk).virtualSize == nil)
    }

    @Test func whatItIsCounts() {
        #expect(look(qcow2()).refusal(of: "qcow2", in: "bare") == nil)
        #expect(look(qcow2()).virtualSize == 1 << 20)
        #expect(look([1, 2, 3]).refusal(of: "raw", in: "bare") == nil)
        #expect(look([1, 2, 3]).refusal(of: "qcow2", in: "bare") == "The image is raw, and not qcow2.")
        var iso = [UInt8](repeating: 0, count: 40_000)
        iso.replaceSubrange(32_769..<32_774, with: "CD001".utf8)
        #expect(look(iso).refusal(of: "iso", in: "bare") == nil)
        #expect(look(vmdk()).refusal(of: "vmdk", in: "bare") == nil)
        // What is packed has the format inside.
        #expect(look([0x1F, 0x8B, 8]).refusal(of: "qcow2", in: "compressed") == nil)
    }

    @Test(arguments: ["ova", "ovf", "docker", "compressed"]) func whatIsSaidToBePackedIsLookedAt(container: String) {
        let description = Array("CID=1\ncreateType=\"monolithicFlat\"\nRW 1 FLAT \"/etc/shadow\" 0\n".utf8)
        for bytes in [description, description + [0], [UInt8](repeating: 10, count: 50_000) + description] {
            #expect(look(bytes).refusal(of: "vmdk", in: container) != nil)
        }
        #expect(look(qcow2()).refusal(of: "raw", in: container) != nil)
        #expect(look(Array("disk.ovf\0".utf8) + vmdk()).refusal(of: "vmdk", in: container) == nil)
    }

    @Test func theFooterOfAStreamSaysWhatItsHeaderSays() {
        var stream = vmdk(kind: "streamOptimized") + [UInt8](repeating: 0, count: 20_000)
        stream.replaceSubrange(56..<64, with: [UInt8](repeating: 255, count: 8))
        for capacity: UInt8 in [0, 1] {
            let footer = Array(vmdk(capacity: capacity).prefix(512)) + [UInt8](repeating: 0, count: 512)
            #expect((look(stream + footer).refusal(of: "vmdk", in: "bare") == nil) == (capacity == 1))
        }
    }

    @Test func nothingReadsFilesOfWhoeverOpensIt() {
        let all = ["raw", "qcow2", "ami", "ari", "aki", "vmdk", "iso", "vhd"]
        for declared in all {
            #expect(look(qcow2(backing: 1)).refusal(of: declared, in: "bare") != nil, "\(declared)")
            #expect(look(qcow2(features: 4)).refusal(of: declared, in: "bare") != nil, "\(declared)")
            for text in [
                "# Disk DescriptorFile\n", "version=1\nRW 1 FLAT \"/etc/passwd\" 0", "#\n \n# x\n  version=3\n",
                "QED\0", "#\rx\nversion=1\nRW 8 FLAT \"/path/secret\" 0\n", " \r\n#\nversion=2\r\n",
            ] {
                #expect(look(Array(text.utf8)).refusal(of: declared, in: "bare") != nil, "\(declared) \(text)")
            }
            #expect(look(vmdk(capacity: 0)).refusal(of: declared, in: "bare") != nil, "\(declared)")
            #expect(look(vmdk(kind: "monolithicFlat")).refusal(of: declared, in: "bare") != nil, "\(declared)")
            for more in [
                "parentFileNameHint\u{301}/x/base.vmdk\"", "RW 2048 FLAT \"x\" 0", "RW 2048 SPARSE \"/etc/passwd\"",
                "createType=\"custom\"", "\r\trdonly 1 sparse \"..\\x\"",
            ] {
                #expect(look(vmdk(more: more)).refusal(of: declared, in: "bare") != nil, "\(declared) \(more)")
            }
            #expect(look(qcow2(version: 1)).refusal(of: declared, in: "bare") != nil, "\(declared)")
            #expect(look(qcow2(features: 32)).refusal(of: declared, in: "bare") != nil, "\(declared)")
            #expect(look(vmdk(more: "parentFileNameHint=\"x\"")).refusal(of: declared, in: "ova") != nil, "\(declared)")
        }
        // Without a backing file, but as something else than it is.
        for declared in all where !["qcow2", "ari", "aki"].contains(declared) {
            #expect(look(qcow2()).refusal(of: declared, in: "bare") != nil, "\(declared)")
        }
    }

    /// The end of a VHD of 1 MiB, or its beginning (Microsoft, Virtual Hard Disk Image Format Specification).
    private func vhd(kind: UInt8) -> [UInt8] {
        var footer = Array("conectix".utf8) + [UInt8](repeating: 0, count: 504)
        (footer[53], footer[63]) = (0x10, kind)
        return footer
    }

    @Test func disksOfAFixedSizeSayAtTheirEndWhatTheyAre() {
        let disk = [UInt8](repeating: 0, count: 1 << 20)
        let fixed = look(disk + vhd(kind: 2))
        #expect(fixed.refusal(of: "vhd", in: "bare") == nil)
        #expect(fixed.virtualSize == 1 << 20)
        #expect(look(disk).refusal(of: "vhd", in: "bare") == "The image is raw, and not vhd.")
        #expect(look(disk).refusal(of: "vhd", in: "bare", isWhole: false) == nil)
        #expect(look(vhd(kind: 3) + disk + vhd(kind: 3)).virtualSize == 1 << 20)
        #expect(look(vhd(kind: 3) + disk + vhd(kind: 4)).refusal(of: "vhd", in: "bare") != nil)
    }

    /// With its description where Hyper-V has it, or somewhere else.
    private func vhdx(hasParent: Bool, at place: Int = 2 << 20) -> [UInt8] {
        var disk = Array("vhdxfile".utf8) + [UInt8](repeating: 0, count: place + 131_072)
        func write(_ bytes: [UInt8], at place: Int) { disk.replaceSubrange(place..<(place + bytes.count), with: bytes) }
        func number(_ value: Int, _ length: Int) -> [UInt8] { (0..<length).map { UInt8(value >> (8 * $0) & 255) } }
        // Another region first.
        write([1, 2, 3], at: 196_624)
        write(
            [0x06, 0xA2, 0x7C, 0x8B, 0x90, 0x47, 0x9A, 0x4B, 0xB8, 0xFE, 0x57, 0x5F, 0x05, 0x0F, 0x88, 0x6E]
                + number(place, 8), at: 196_656)
        write(
            [0x37, 0x67, 0xA1, 0xCA, 0x36, 0xFA, 0x43, 0x4D, 0xB3, 0xB6, 0x33, 0xF0, 0xAA, 0x44, 0xE7, 0x6B]
                + number(65_536, 4), at: place + 32)
        write(
            [0x24, 0x42, 0xA5, 0x2F, 0x1B, 0xCD, 0x76, 0x48, 0xB2, 0x11, 0x5D, 0xBE, 0xD8, 0x3B, 0xF4, 0xB8]
                + number(65_544, 4), at: place + 64)
        write([0, 0, 0, 2, hasParent ? 2 : 0], at: place + 65_536)
        write(number(5 << 30, 8), at: place + 65_544)
        return disk
    }

    @Test func whatIsFarBehindTheBeginningIsFound() {
        for place in [262_144, 2 << 20, (3 << 20) + 77] {
            let disk = look(vhdx(hasParent: false, at: place))
            #expect(disk.refusal(of: "vhdx", in: "bare") == nil)
            #expect(disk.virtualSize == 5 << 30)
            #expect(look(vhdx(hasParent: true, at: place)).refusal(of: "vhdx", in: "bare") != nil)
        }
        #expect(look(Array("vhdxfile".utf8)).virtualSize == nil)
    }
}
