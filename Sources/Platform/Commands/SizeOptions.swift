import ArgumentParser
import Daemon
import Launch

/// A server's processors and memory, instead of a flavor.
struct SizeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The number of virtual CPUs.", valueName: "count")) var cpus: Int?
    @Option(
        help: ArgumentHelp("The memory, such as 4GiB. A bare number is in MiB.", valueName: "size"),
        transform: { try SizeOptions.whole($0, unit: 1 << 20, "MiB") })
    var memory: Int?

    /// The size of a disk or a volume.
    @Sendable static func gibibytes(_ text: String) throws -> Int {
        let size = try whole(text, unit: 1 << 30, "GiB")
        guard ServerSize.diskRange.contains(size) else { throw ValidationError("expected 1GiB to 16TiB") }
        return size
    }

    /// Rounding 4GB would give a size that nobody means, and that no flavor has.
    static func whole(_ text: String, unit: Int64, _ name: String) throws -> Int {
        guard let bytes = Quantities.bytes(text, bareUnit: unit), bytes.isMultiple(of: unit) else {
            throw ValidationError("expected whole \(name), or a size in binary units such as 4GiB")
        }
        return Int(bytes / unit)
    }
}
