import Daemon
import Testing

@Suite struct QuantitiesTests {
    @Test func sizesTakeBinaryAndDecimalUnitsInAnyCase() {
        let sizes: [String: Int64] = [
            "0": 0, "4096": 4096, "7B": 7, "1k": 1024, "1kB": 1000, "10GiB": 10_737_418_240, "10gib": 10_737_418_240,
            "1.5 MiB": 1_572_864, "2TB": 2_000_000_000_000, "1Pi": 1_125_899_906_842_624, "9223372036854775807": .max,
        ]
        for (text, bytes) in sizes { #expect(Quantities.bytes(text) == bytes, "\(text)") }
        #expect(Quantities.bytes("3", bareUnit: 1 << 30) == 3_221_225_472)
        #expect(Quantities.bytes("3MiB", bareUnit: 1 << 30) == 3_145_728)
    }

    @Test(arguments: ["", "GiB", "-1", "1.5", "1e3", "1..2k", "1XB", "1k2", "8192PiB", "9223372036854775808", "1h"])
    func invalidSizesAreRefused(text: String) { #expect(Quantities.bytes(text) == nil) }

    @Test func durationsTakeUnitsAndBareSeconds() {
        let durations: [String: Double] = [
            "30": 30, "0.25": 0.25, "500ms": 0.5, "1H": 3600, "1h30m": 5400, "1.5 min": 90, "7d": 604_800,
        ]
        for (text, seconds) in durations { #expect(Quantities.seconds(text) == seconds, "\(text)") }
        #expect(Quantities.wholeSeconds("2m") == 120)
        #expect(Quantities.wholeSeconds("1500ms") == nil)
    }

    @Test(arguments: ["", "h", "-1s", "1h30", "30m1h", "1m1m", "1y", "nan", "99999999w", "15000w15000d"])
    func invalidDurationsAreRefused(text: String) { #expect(Quantities.nanoseconds(text) == nil) }
}
