import AMQP
import Daemon
import Logging
import Ring
import TestRun
import Testing

@testable import Messaging

/// One after the other: they share a broker, which some of them stop.
@Suite(.serialized) struct AllBrokerTests {}

private let patience = Duration.seconds(20)

extension AllBrokerTests {
    /// What only a broker can do to us.
    @Suite(.serialized) struct BrokerBusTests {
        private func publish(_ body: [UInt8], to queue: String) throws {
            let address = try TestBroker.shared().address
            let senders = BrokerSenders(most: 1)
            let deadline = Deadline(after: patience)
            while true {
                do {
                    return try senders.send(.init(body, key: queue), to: address, within: patience)
                } catch {
                    // The server may not have made its queue yet.
                    guard deadline.pause() else { throw error }
                }
            }
        }

        @Test func hostileMessagesStopNoServer() throws {
            let (pair, notes) = (try Pair(.broker), Notes())
            defer { pair.close() }
            let server = try pair.serve(threads: 1) { call in
                notes.add(call.method)
                return .null
            }
            defer { server.close() }
            let deep = #"{"oslo.version": "2.0", "oslo.message": "{\"a\": \#(String(repeating: "[", count: 200_000))"}"#
            let replyToNobody =
                #"{"method": "lost", "_msg_id": "1", "_reply_q": "\#(String(repeating: "x", count: 300))"}"#
            for text in ["", "no JSON", "[1]", deep, #"{"_msg_id": 3}"#, #"{"method": 7}"#, replyToNobody] {
                try publish(Array(text.utf8), to: pair.topic.name)
            }
            try publish([UInt8](repeating: 32, count: OsloMessage.longest + 1), to: pair.topic.name)
            _ = try pair.caller.call(pair.topic, MethodCall("well"), within: .seconds(40))
            #expect(notes.all == ["lost", "well"])
        }

        @Test func whatIsDeliveredTwiceIsDoneOnce() throws {
            let (pair, notes) = (try Pair(.broker), Notes())
            defer { pair.close() }
            let server = try pair.serve { call in
                notes.add(call.method)
                return .null
            }
            defer { server.close() }
            let message = OsloMessage.seal(MethodCall("once").message())
            for _ in 0..<3 { try publish(message, to: pair.topic.name) }
            _ = try pair.caller.call(pair.topic, MethodCall("end"), within: patience)
            #expect(notes.wait(for: 2) == ["once", "end"])
        }

        @Test func whatOthersHaveMadeIsUsedAsItIs() throws {
            let address = try TestBroker.shared().address
            let topic = Topic("exchange-\(OsloMessage.makeID())", "topic-\(OsloMessage.makeID())")
            let others = try BrokerConnection(address, patience: patience)
            let exchange = BrokerExchange(topic.exchange, isDurable: true)
            try others.declare(BrokerQueue(topic.name, from: (exchange, topic.name), isDurable: true))
            for durability in [BrokerBus.Durability.transient, .durable, .replicated] {
                let bus = try BrokerBus(durability: durability, logger: Pair.logger) { address }
                let server = try bus.serve(
                    topic, as: "\(durability)", threads: 1, [Endpoint(version: "1.0") { _ in .null }])
                #expect(try bus.call(topic, MethodCall("a"), within: patience) == .null)
                #expect(try bus.call(topic, server: "\(durability)", MethodCall("a"), within: patience) == .null)
                server.close()
                bus.close()
            }
        }

        /// A pool of listeners has a queue of its own, which the exchange of a service fills.
        @Test(arguments: [("identity", "keystone"), ("image", "glance"), ("other", "openstack")])
        func eventsReachPoolsAndWaitForListeners(service: String, exchange: String) throws {
            let address = try TestBroker.shared().address
            let (pair, pooled, late) = (try Pair(.broker), Notes(), Notes())
            defer { pair.close() }
            let type = OsloMessage.makeID()
            let pool = BrokerQueue(
                type, from: (BrokerExchange(exchange, isDurable: false), EventSender.queue), isDurable: false,
                lifetime: .seconds(60))
            let listener = try BrokerListener(
                named: "pool", to: { address }, [pool], capacity: nil, logger: Pair.logger
            ) {
                body, done in
                pooled.add((try? OsloMessage.open(body))?["event_type"]?.string ?? "")
                done()
            }
            defer { listener.close() }
            try listener.ready(by: Deadline(after: patience))
            pair.caller.notify(
                .object([.init("event_type", .string(type)), .init("publisher_id", .string("\(service).here"))]))
            #expect(pooled.wait(for: 1) == [type])
            let server = try pair.server.listen(threads: 1) { if $0["event_type"]?.string == type { late.add(type) } }
            defer { server.close() }
            #expect(late.wait(for: 1) == [type])
        }

        @Test func aBrokerMayGoAndComeBack() throws {
            let (pair, notes) = (try Pair(.broker), Notes())
            defer { pair.close() }
            let server = try pair.serve { call in
                notes.add(call.method)
                return .string("here")
            }
            defer { server.close() }
            #expect(try pair.caller.call(pair.topic, MethodCall("before"), within: patience) == .string("here"))
            let broker = try TestBroker.shared()
            try broker.stop()
            let time = ContinuousClock().measure {
                let error = #expect(throws: MessageError.self) {
                    try pair.caller.call(pair.topic, MethodCall("away"), within: .seconds(2))
                }
                #expect(error.map { "\($0)" }?.contains("the message broker") == true, "\(String(describing: error))")
            }
            #expect(TestRun.allows(time, limit: .seconds(5)))
            try broker.start()
            #expect(try pair.caller.call(pair.topic, MethodCall("after"), within: .seconds(40)) == .string("here"))
            try pair.caller.cast(pair.topic, to: .all, MethodCall("all"))
            #expect(notes.wait(for: 3) == ["before", "after", "all"])
        }

        @Test func longWorkIsWaitedForWhileItGoesOn() throws {
            let address = try TestBroker.shared().address
            let bus = try BrokerBus(silence: 2, logger: Pair.logger) { address }
            defer { bus.close() }
            let topic = Topic("test", "topic-\(OsloMessage.makeID())")
            let server = try bus.serve(
                topic, as: "one", threads: 1,
                [
                    Endpoint(version: "1.0") { _ in
                        _ = Deadline(after: patience).pause(.seconds(5))
                        return .string("done")
                    }
                ])
            #expect(try bus.call(topic, MethodCall("work"), within: patience) == .string("done"))
            server.close()
            // The queue is still there, and nobody at work.
            let time = ContinuousClock().measure {
                let error = #expect(throws: MessageError.self) {
                    try bus.call(topic, MethodCall("work"), within: patience)
                }
                #expect(error?.kind == "unanswered")
            }
            #expect(TestRun.allows(time, limit: .seconds(10)))
        }

        @Test func withoutABrokerCallsFail() throws {
            let bus = try BrokerBus(logger: Pair.logger) { nil }
            defer { bus.close() }
            for _ in 0..<2 {
                let error = #expect(throws: MessageError.self) {
                    try bus.call(Topic("a", "b"), MethodCall("c"), within: .milliseconds(300))
                }
                #expect(error?.kind == "undelivered")
            }
        }
    }
}
