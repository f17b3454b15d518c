import S3Protocol
import StorageWire
import Testing

@testable import Proxy

@Suite(.serialized) struct WaitingEventTests {
    private func rules() throws -> NotificationRules {
        let text = """
            <NotificationConfiguration><TopicConfiguration><Id>i</Id><Topic>arn:aws:sns:us-east-1:a:hook</Topic>
            <Event>s3:ObjectCreated:*</Event></TopicConfiguration></NotificationConfiguration>
            """
        return try NotificationRules(try XMLElement.parse(Array(text.utf8)))
    }

    /// What nobody has taken yet is found again, as it was, and in the order in which it happened.
    @Test func eventsLieBesideTheirObjects() async throws {
        let cluster = try await TestCluster()
        #expect(await cluster.create().isStored)
        let source = EventSource(
            try rules(), EventSource.Origin(principal: Array("a:u".utf8), address: "::1", requestID: Array("tx1".utf8)))
        let object = cluster.target("red flower%20.jpg")
        let time = Timestamp(ticks: 178_000_000_012_345)
        let event = try #require(
            source.events(
                .put, of: object, EventSource.Subject(etag: Array("e".utf8), size: 5), at: time,
                date: ObjectDate(time, now: time), now: { Timestamp(ticks: 7) }
            ).first)
        let record = String(decoding: event.record, as: UTF8.self)
        #expect(record.contains("\"key\": \"red+flower%2520.jpg\""))
        #expect(record.contains("\"eventTime\": \"2026-05-28T20:26:40.123Z\""))
        func events(_ kind: NotificationRules.Event) -> [WaitingEvent] {
            let date = ObjectDate(time, now: Timestamp(ticks: time.ticks - 300_000))
            return source.events(kind, of: object, EventSource.Subject(), at: time, date: date) { time }
        }
        #expect(events(.put).first?.record.text.contains("2026-05-28T20:26:37.123Z") == true)
        #expect(events(.deletion).isEmpty)
        try await cluster.run { loop in try await EventQueue(loop, beside: cluster.target("o")).add(event) }
        let names = try await cluster.run { loop in
            let table = cluster.container()
            let query = ListTable(table: table.address(0), limit: 10, marker: [], prefix: WaitingEvent.names)
            return try await loop.replicas.page(table, query).rows.map(\.name)
        }
        let name = try #require(names.first)
        let decoded = try #require(WaitingEvent.decode(name))
        #expect(names.count == 1 && decoded.target == Array("hook".utf8) && decoded.time == Timestamp(ticks: 7))
        #expect(name.lexicographicallyPrecedes(WaitingEvent.end(of: decoded.target)))
        #expect(WaitingEvent.decode(WaitingEvent.end(of: decoded.target)) == nil)
        let found = try await cluster.run { loop in
            try await EventQueue(loop, beside: cluster.target("o")).record(named: name)
        }
        #expect(found == event.record)
        try await cluster.stop()
    }
}
