import Access
internal import CCrypto
import DiskImages
import Encoding
import NIOCore
import PlatformKit
import Tar

/// Checks an OVA while it is uploaded, and finds its machine. The files may come in any order. Used by one thread.
final class OVAReader {
    private struct File {
        let name: String
        /// Of its contents in the archive.
        let offset, size: Int64
        var inspection = FormatInspection()
        /// By the algorithm's name in a manifest.
        let digests: [String: Digest]
        /// Only of the descriptor and the manifest.
        var text: [UInt8] = []
    }

    private struct ManifestEntry {
        let name, algorithm, digest: String
    }

    private static let maxTextBytes: Int64 = 4 << 20
    private static let maxFiles = 64
    private static let maxHeaders = 1000

    private var tar = TarReader(maxHeaders: OVAReader.maxHeaders, maxExtensionBytes: 64 << 10)
    private var current: File?
    private var files: [String: File] = [:]
    private var descriptor: OVFDescriptor?
    private var manifest: [ManifestEntry]?

    func add(_ bytes: ByteBuffer) throws {
        tar.feed(bytes)
        try readEvents()
    }

    /// Call it after the last byte.
    func finish() throws -> Appliance {
        guard tar.headerCount > 0 else { throw fault(for: .header) }
        tar.finish()
        try readEvents()
        guard let descriptor else { throw Fault.invalidOVA("it has no .ovf descriptor") }
        for entry in manifest ?? [] {
            guard try file(entry.name).digests[entry.algorithm]?.hex == entry.digest else {
                throw Fault.damagedOVA("\(entry.name.prefix(100)) does not have the checksum in the manifest")
            }
        }
        let disks = try descriptor.disks().map(disk)
        guard disks.first?.file != nil else { throw Fault.invalidOVA("its first disk has no file") }
        return Appliance(disks: disks, memoryMiB: try descriptor.memory(), properties: descriptor.properties)
    }

    // MARK: Files

    private func readEvents() throws {
        while let event = tar.next() {
            switch event {
            case .file(let member): if member.isPlain { try begin(member) }
            case .bytes(let piece): piece.withUnsafeReadableBytes(take)
            case .fileEnd: try end()
            case .end: break
            case .failure(let problem): throw fault(for: problem)
            }
        }
    }

    private func fault(for problem: TarProblem) -> Fault {
        guard tar.headerCount > 0 else { return .invalidOVA("it is not an uncompressed tar archive") }
        return switch problem {
        case .truncated: .damagedOVA("it is cut short")
        case .tooManyHeaders: .invalidOVA("it has more than \(Self.maxHeaders) files")
        case .extensionTooLong: .invalidOVA("a tar header is larger than 64 KiB")
        case .header, .checksum, .attributes, .compression, .damaged, .trailingData:
            .damagedOVA("its tar archive is damaged")
        }
    }

    /// Without its folder, which a descriptor and a manifest leave out.
    private static func baseName(_ path: String) -> String { path.split(separator: "/").last.map(String.init) ?? path }

    private static func isText(_ name: String) -> Bool { [".ovf", ".mf"].contains { name.lowercased().hasSuffix($0) } }

    private func begin(_ member: TarReader.File) throws {
        let name = Self.baseName(String(decoding: member.name, as: UTF8.self))
        // The tar of macOS adds these for extended attributes.
        guard !name.hasPrefix("._") else { return }
        guard files[name] == nil else { throw Fault.invalidOVA("it has \(name.prefix(100)) twice") }
        guard files.count < Self.maxFiles else { throw Fault.invalidOVA("it has more than \(Self.maxFiles) files") }
        guard !Self.isText(name) || member.size <= Self.maxTextBytes else {
            throw Fault.invalidOVA("\(name.prefix(100)) is larger than 4 MiB")
        }
        // A manifest that comes last can name any algorithm.
        let wanted = manifest?.filter { $0.name == name }.map(\.algorithm) ?? Digest.algorithms
        let digests = Dictionary(uniqueKeysWithValues: Set(wanted).map { ($0, Digest($0)) })
        current = File(name: name, offset: tar.offset, size: member.size, digests: digests)
    }

    private func take(_ piece: UnsafeRawBufferPointer) {
        guard let name = current?.name, let digests = current?.digests else { return }
        for digest in digests.values { digest.update(piece) }
        if Self.isText(name) { current?.text += piece } else { current?.inspection.add(piece) }
    }

    private func end() throws {
        guard var file = current.take() else { return }
        let name = file.name
        if name.lowercased().hasSuffix(".ovf") {
            guard descriptor == nil else { throw Fault.invalidOVA("it has more than one .ovf descriptor") }
            descriptor = try OVFDescriptor(file.text)
        } else if Self.isText(name) {
            guard manifest == nil else { throw Fault.invalidOVA("it has more than one manifest") }
            manifest = try Self.entries(ofManifest: file.text)
        }
        file.text = []
        files[name] = file
    }

    /// The name may be a URL's path.
    private func file(_ name: String) throws -> File {
        guard let file = files[Self.baseName(name)] ?? files[Self.baseName(name).replacing("%20", with: " ")] else {
            throw Fault.invalidOVA("it does not have the file \(name.prefix(100))")
        }
        return file
    }

    /// Lines such as `SHA256(disk.vmdk)= 0a1b` or `SHA1 (disk.vmdk) = 0a1b`.
    private static func entries(ofManifest bytes: [UInt8]) throws -> [ManifestEntry] {
        let text = String(decoding: SavedText.utf8(bytes), as: UTF8.self)
        return try text.split(whereSeparator: \.isNewline).filter { !$0.allSatisfy(\.isWhitespace) }.map { line in
            guard let open = line.firstIndex(of: "("), let close = line.lastIndex(of: ")"), open < close else {
                throw Fault.invalidOVA("a line of its manifest is not like SHA256(FILE)= CHECKSUM")
            }
            // OpenSSL 3 writes SHA2-256.
            let algorithm = line[..<open].uppercased().filter { !$0.isWhitespace }.replacing("SHA2-", with: "SHA")
            guard Digest.algorithms.contains(algorithm) else {
                throw Fault.invalidOVA("its manifest must use SHA1, SHA256 or SHA512")
            }
            let name = baseName(String(line[open..<close].dropFirst()))
            let digest = line[close...].lowercased().filter(\.isHexDigit)
            return ManifestEntry(name: name, algorithm: algorithm, digest: digest)
        }
    }

    private func disk(_ described: OVFDescriptor.Disk) throws -> Appliance.Disk {
        switch described {
        case .blank(let bytes): return Appliance.Disk(size: bytes, file: nil)
        case .file(let reference, let size, let isVMDK):
            let file = try file(reference)
            let name = reference.prefix(100)
            guard file.size > 0, size == nil || size == file.size else {
                throw Fault.damagedOVA("\(name) is empty, or does not have the size in the descriptor")
            }
            let format = isVMDK ? "vmdk" : file.inspection.format ?? "raw"
            if let refusal = file.inspection.refusal(of: format, in: "bare") {
                throw Fault(415, "The OVA's file \(name) was refused. \(refusal)")
            }
            let place = Appliance.Disk.File(format: format, offset: file.offset, length: file.size)
            return Appliance.Disk(size: file.inspection.virtualSize ?? file.size, file: place)
        }
    }
}

/// A checksum of bytes that go by.
private final class Digest {
    static let algorithms = ["SHA1", "SHA256", "SHA512"]

    private let context = EVP_MD_CTX_new()

    /// Takes one of the `algorithms`.
    init(_ algorithm: String) {
        EVP_DigestInit_ex(
            context, algorithm == "SHA1" ? EVP_sha1() : algorithm == "SHA256" ? EVP_sha256() : EVP_sha512(), nil)
    }

    deinit { EVP_MD_CTX_free(context) }

    func update(_ bytes: UnsafeRawBufferPointer) { EVP_DigestUpdate(context, bytes.baseAddress, bytes.count) }

    /// Its first use ends the calculation.
    lazy var hex: String = {
        var digest = [UInt8](repeating: 0, count: Int(EVP_MAX_MD_SIZE))
        var length: UInt32 = 0
        EVP_DigestFinal_ex(context, &digest, &length)
        return String(decoding: ByteText.hex(Array(digest.prefix(Int(length)))), as: UTF8.self)
    }()
}
