import Daemon
import Testing

struct SharedFunctionTests {
    @Test func callsDoNotGoDeeperIntoTheStack() {
        let function = SharedFunction<@Sendable () -> UInt>()
        #expect(function.value == nil)
        function.value = {
            var local = 0
            return withUnsafeMutablePointer(to: &local) { UInt(bitPattern: $0) }
        }
        let addresses = Set((0..<100).compactMap { _ in function.value?() })
        #expect(addresses.count == 1)
    }
}
