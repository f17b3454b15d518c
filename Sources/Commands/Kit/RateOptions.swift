package import ArgumentParser
import Daemon
import Throttling

/// The rates of a limit. `nil` leaves a rate as it is, and 0 removes it.
package struct RateOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The maximum number of requests a second, or none.", valueName: "count"),
        transform: { try rate($0, Int64($0), in: TrafficLimit.requestRates, "a whole number from 1 to 10000000") })
    package var requestsPerSecond: Int?

    @Option(
        help: ArgumentHelp("The maximum bytes a second, uploads and downloads together, or none.", valueName: "size"),
        transform: { try rate($0, Quantities.bytes($0), in: TrafficLimit.byteRates, "a size from 64KiB to 1TiB") })
    package var bytesPerSecond: Int?

    package init() {}

    package var isEmpty: Bool { requestsPerSecond == nil && bytesPerSecond == nil }

    private static func rate(_ text: String, _ value: Int64?, in range: ClosedRange<Int>, _ form: String) throws -> Int
    {
        if text == "none" { return 0 }
        guard let value, range.contains(Int(value)) else { throw ValidationError("expected none, or \(form)") }
        return Int(value)
    }
}
