import Access
import CKernel
package import StorageWire

extension ProgramReport {
    /// This program. The version is raised when operators have something to know before they upgrade, such as a new
    /// version of the wire protocol or of a format on disk.
    package static let own = ProgramReport(version: "0.11.0", build: ownBuild, wire: WireVersion.spoken)

    /// As much of the linker's mark as tells builds apart.
    private static var ownBuild: String {
        var bytes = [UInt8](repeating: 0, count: 6)
        let count = Int(kernel_build_id(&bytes, Int32(bytes.count)))
        return String(decoding: ByteText.hex(Array(bytes[..<count])), as: UTF8.self)
    }
}
