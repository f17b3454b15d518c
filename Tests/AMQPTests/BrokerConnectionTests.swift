import CRabbitMQ
import Testing

@testable import AMQP

@Suite struct BrokerConnectionTests {
    @Test func whoDoesNotAnswerIsToldOf() throws {
        let address = try #require(BrokerAddress("amqp://127.0.0.1:1/"))
        for _ in 0..<20 {
            let error = #expect(throws: BrokerConnection.Failure.self) {
                _ = try BrokerConnection(address, patience: .seconds(2))
            }
            guard case .broken(let reason)? = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            #expect(!reason.isEmpty)
        }
    }

    /// The library says neither yes nor no, for instance after the connection has ended.
    @Test func noAnswerIsNoSuccess() {
        #expect(throws: BrokerConnection.Failure.broken("the broker has not answered")) {
            try BrokerConnection.check(amqp_rpc_reply_t())
        }
    }
}
