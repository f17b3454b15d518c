import Testing

@testable import StorageWire

struct TLSHostNameTests {
    @Test func aNameThatLibsslRefusesFailsTheHandshake() throws {
        let context = try #require(TLSContext(checksServers: false))
        let engine = TLSEngine(context, role: .client, host: String(repeating: "a", count: 300))
        #expect(throws: WireError.self) { try engine.shakeHands() }
    }
}
