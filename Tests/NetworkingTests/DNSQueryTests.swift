import Testing

@testable import NetworkAgent

@Suite struct DNSQueryTests {
    private let packet: [UInt8] = [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 2, 0x44, 0x62, 0, 0, 1, 0, 1]

    @Test func truncatedQueriesAndResponsesAreIgnored() {
        for length in packet.indices { #expect(DNSQuery(Array(packet[..<length])) == nil) }
        #expect(DNSQuery([0, 7, 0x81] + packet[3...]) == nil)
        #expect(DNSQuery(packet)?.name == "db")
    }

    @Test func aResponseFitsIntoOneSmallDatagram() throws {
        let response = try #require(DNSQuery(packet)).response(records: (0..<200).map { "10.0.0.\($0)" } + ["fd00::1"])
        #expect(response.count == packet.count + 30 * 16 && response[7] == 30)
    }
}
