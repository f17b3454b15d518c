/// The text in a disk of VMware's that says what it is made of, and may name other files (VMware, Virtual Disk Format 5.0).
enum VMDKDescription {
    private static let sector = 512
    /// As many sectors are read by some tools, whatever its head says.
    private static let usual = 20
    /// 1 MiB, which is also the limit of QEMU and of Glance.
    private static let maxSectors: UInt64 = 2048

    /// The offset at which a sparse disk's descriptor ends; `nil` if the header gives it more than `maxSectors`.
    static func end(in start: [UInt8]) -> Int? {
        let sectors = max(start.littleEndian(at: 36, 8), UInt64(usual))
        return sectors <= maxSectors ? (1 + Int(sectors)) * sector : nil
    }

    /// Whether a file is nothing but such a text. Tools look for a line with its version, behind comments and empty lines, and differ in what ends a line.
    static func isOne(_ start: [UInt8]) -> Bool {
        let text = start.prefix(4096).drop { isBlank($0) || isEnd($0) }
        guard text.first == UInt8(ascii: "#") || text.starts(with: "version".utf8) else { return false }
        return text.starts(with: "# Disk DescriptorFile".utf8)
            || lines(of: text).contains { $0.starts(with: "version=".utf8) }
    }

    /// Whether a tool that is told so could take a file for such a text: it reads up to the first zero byte, of which archives have one early.
    static func mayBeOne(_ start: [UInt8]) -> Bool {
        guard let end = start.firstIndex(of: 0) else { return true }
        return lines(of: start[..<end]).contains { $0.contains("createtype".utf8) }
    }

    private static func isEnd(_ byte: UInt8) -> Bool { byte == 0 || byte == 10 || byte == 13 }
    private static func isBlank(_ byte: UInt8) -> Bool { [9, 32].contains(byte) }

    /// In lower case, without blanks before them. Bytes, not characters: what would join two of them is none here.
    private static func lines(of text: some Collection<UInt8>) -> [[UInt8]] {
        text.split(whereSeparator: isEnd).map { line in
            line.drop(while: isBlank).map { (65...90).contains($0) ? $0 + 32 : $0 }
        }
    }

    /// Why nobody should open a sparse disk; `nil`: there is no reason.
    ///
    /// - Parameter start: its first bytes, with all of the description.
    static func danger(_ start: [UInt8]) -> String? {
        let others = "it describes other files"
        // Without a capacity the description counts alone.
        guard start.littleEndian(at: 12, 8) != 0 else { return others }
        guard let end = end(in: start) else { return "its descriptor is larger than 1 MiB" }
        // Some read it there, wherever it is said to be.
        guard start.littleEndian(at: 28, 8) == 1 else { return "its description is not where it belongs" }
        var isSparse = false
        for line in lines(of: start.prefix(end).dropFirst(sector)) {
            if line.contains("parentfilenamehint".utf8) { return "it has a backing file" }
            if let name = line.firstRange(of: "createtype".utf8) {
                let kind = line[name.upperBound...].drop { !(97...122).contains($0) }.prefix { (97...122).contains($0) }
                guard ["monolithicsparse", "streamoptimized"].contains(String(decoding: kind, as: UTF8.self)) else {
                    return others
                }
                isSparse = true
            }
            // RW 2048 SPARSE "disk.vmdk"
            let words = line.split(maxSplits: 3, whereSeparator: isBlank)
            guard ["rw", "rdonly", "noaccess"].contains(where: { words.first?.elementsEqual($0.utf8) ?? false }) else {
                continue
            }
            guard words.count == 4, words[2].elementsEqual("sparse".utf8),
                !words[3].contains(where: { [UInt8(ascii: "/"), UInt8(ascii: "\\")].contains($0) })
            else { return others }
        }
        return isSparse ? nil : "it does not say what kind of disk it is"
    }
}
