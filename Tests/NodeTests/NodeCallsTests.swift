import Access
import Daemon
import LocalNode
import Membership
import NIOCore
import Node
import PlatformKit
import StorageWire
import Testing

struct NodeCallsTests {
    @Test func theStoresCallsAreServedWhileThoseOfTheServicesHang() throws {
        let scratch = try Scratch()
        let (map, calls) = try scratch.nodeWithoutPeers()
        let (loop, envelope) = (map.eventLoop, CallEnvelope(clusterKey: try scratch.directory.open().accessKey))
        let database = loop.makePromise(of: Void.self)
        defer {
            database.succeed()
            calls.close()
            map.close()
        }

        /// The response is `nil` if none comes for a minute.
        func send(_ call: NodeCall<Nothing, Nothing>) throws -> EventLoopFuture<CallResponse?> {
            let sealed = ByteBuffer(bytes: try envelope.seal(call.message(Nothing())))
            let response = loop.makePromise(of: CallResponse?.self)
            let timeout = loop.scheduleTask(in: .minutes(1)) { response.succeed(nil) }
            let incoming = RelayedCall(eventLoop: loop, deadline: .distantFuture) { reply in
                timeout.cancel()
                guard case .nodeCall(let bytes) = reply else { return response.succeed(nil) }
                response.succeed(envelope.open(Array(bytes.readableBytesView)))
            }
            loop.execute { calls.handle(sealed, incoming) }
            return response.futureResult
        }

        let (query, survey) = (NodeCall<Nothing, Nothing>("query"), NodeCall<Nothing, Nothing>("survey"))
        let services = CallTable()
        services.serve(query) { _ in
            try database.futureResult.wait()
            return Nothing()
        }
        calls.use(services: services)
        calls.own.serve(survey) { _ in Nothing() }

        let waiting = try (0..<50).map { _ in try send(query) }
        _ = try survey.read(try #require(try send(survey).wait()))
        database.succeed()
        for response in waiting { _ = try query.read(try #require(try response.wait())) }
    }
}
