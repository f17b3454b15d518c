import Access
import CKernel
import Daemon
package import StorageWire

extension ProgramReport {
    /// This program. A new protocol or stored format needs a new `FormatLevel.current`, as `FormatRecordTests` checks.
    package static let own = ProgramReport(
        version: "\(FormatLevel.current).0", build: ownBuild, wire: WireVersion.spoken)

    /// As much of the linker's mark as tells builds apart.
    private static var ownBuild: String {
        var bytes = [UInt8](repeating: 0, count: 6)
        let count = Int(kernel_build_id(&bytes, Int32(bytes.count)))
        return String(decoding: ByteText.hex(Array(bytes[..<count])), as: UTF8.self)
    }
}
