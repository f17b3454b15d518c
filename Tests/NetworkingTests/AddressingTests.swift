import Addressing
import Testing

@Suite struct AddressingTests {
    @Test(arguments: [
        "", "/8", "10.0.0.0/", "10.0.0.0/+8", "10.0.0.0/33", "10.0.0/8", "010.0.0.0", "fe80::1%eth0", "::/0/0",
        "::1\u{0}",
    ])
    func malformedPrefixesAreRefused(text: String) { #expect(IPPrefix(text) == nil) }

    @Test func theEndsOfTheAddressSpaceDoNotOverflow() throws {
        let everything = try #require(IPPrefix("::1/0"))
        #expect(everything.description == "::/0" && everything.hosts == 1...UInt128.max)
        #expect(everything.firstFree(length: 1, used: [everything]) == nil)
        #expect(IPPrefix("255.255.255.255")?.hosts == 0xFFFF_FFFF...0xFFFF_FFFF)
    }

    @Test(arguments: 0..<50) func mergingAndFindingFreeRangesAgreeWithASetOfAddresses(seed: UInt64) throws {
        var state = seed
        func next(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        func addresses(_ prefixes: [IPPrefix]) -> Set<UInt128> {
            Set(prefixes.flatMap { $0.first.value...$0.last.value })
        }
        let whole = try #require(IPPrefix("0.0.0.0/26"))
        let used = (0..<next(12)).map { _ in IPPrefix(whole.address(UInt128(next(64))), length: 28 + next(5)) }
        let merged = IPPrefix.merged(used)
        #expect(addresses(merged) == addresses(used))
        #expect(IPPrefix.merged(addresses(used).map { IPPrefix(whole.address($0), length: 32) }) == merged)
        let length = 27 + next(6)
        let candidates = (0..<64).map { IPPrefix(whole.address(UInt128($0)), length: length) }
        #expect(
            whole.firstFree(length: length, used: used)
                == candidates.first { addresses([$0]).isDisjoint(with: addresses(used)) })

        let set = PrefixSet(used)
        let range = IPPrefix(whole.address(UInt128(next(64))), length: 26 + next(7))
        #expect(set.overlaps(range) == !addresses([range]).isDisjoint(with: addresses(used)))
        #expect(set.contains(range) == addresses([range]).isSubset(of: addresses(used)))
        #expect(addresses(set.gaps(in: range)) == addresses([range]).subtracting(addresses(used)))
        #expect(set.firstGap(length: length, in: range) == range.firstFree(length: length, used: used))
    }
}
