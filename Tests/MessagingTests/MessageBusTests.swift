import Daemon
import Logging
import Ring
import Synchronization
import TestRun
import Testing

@testable import Messaging

/// What holds on every bus.
enum Way: CaseIterable {
    case local, broker
}

/// Two who speak to each other; over a broker each has a bus of its own, as two processes have.
struct Pair {
    let caller: any MessageBus
    let server: any MessageBus
    /// That no other test has.
    let topic = Topic("test", "topic-\(OsloMessage.makeID())")

    static let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }

    init(_ way: Way) throws {
        switch way {
        case .local:
            caller = LocalBus(logger: Self.logger)
            server = caller
        case .broker:
            let address = try TestBroker.shared().address
            caller = try BrokerBus(logger: Self.logger) { address }
            server = try BrokerBus(logger: Self.logger) { address }
        }
    }

    func serve(
        _ name: String = "one", threads: Int = 4, version: InterfaceVersion = "1.0",
        _ handler: @escaping Endpoint.Handler
    ) throws -> any MessageServer {
        try server.serve(topic, as: name, threads: threads, [Endpoint(version: version, handler)])
    }

    func close() {
        caller.close()
        server.close()
    }
}

/// What several threads add to.
final class Notes: Sendable {
    private let lines = Mutex<[String]>([])
    var all: [String] { lines.withLock { $0 } }
    func add(_ line: String) { lines.withLock { $0.append(line) } }

    /// Waits until there are as many; tests that fail wait long.
    func wait(for count: Int, seconds: Int = 20) -> [String] {
        let deadline = Deadline(after: .seconds(seconds))
        while all.count < count, deadline.pause(.milliseconds(10)) {}
        return all
    }
}

extension MessageError {
    var kind: String {
        switch self {
        case .failed: "failed"
        case .undelivered: "undelivered"
        case .unanswered: "unanswered"
        }
    }
}

/// Holds threads until it is opened.
final class Barrier: Sendable {
    private let isOpen = Atomic(false)
    func open() { isOpen.store(true, ordering: .releasing) }
    func wait() {
        let deadline = Deadline(after: .seconds(30))
        while !isOpen.load(ordering: .acquiring), deadline.pause(.milliseconds(5)) {}
    }
}

private let patience = Duration.seconds(20)

extension AllBrokerTests {
    @Suite(.serialized) struct MessageBusTests {
        @Test(arguments: Way.allCases) func callsAreAnswered(_ way: Way) throws {
            let pair = try Pair(way)
            defer { pair.close() }
            let server = try pair.serve { call in
                .object(call.arguments + call.context + [.init("method", .string(call.method))])
            }
            defer { server.close() }
            let values: [JSONValue] = [
                .null, .bool(true), .integer(-7), .number(1.5), .string("ä\n\""), .array([.object([])]),
            ]
            for value in values {
                let call = MethodCall("echo", [.init("value", value)], context: [.init("user_id", .string("jane"))])
                let answer = try pair.caller.call(pair.topic, call, within: patience)
                #expect(answer["value"] == value)
                #expect(answer["user_id"] == .string("jane"))
                #expect(answer["method"] == .string("echo"))
            }
        }

        @Test(arguments: Way.allCases) func failuresComeBack(_ way: Way) throws {
            struct Unforeseen: Error {}
            let pair = try Pair(way)
            defer { pair.close() }
            let missing = RemoteFailure("VolumeNotFound", module: "cinder.exception", "there is no volume 7")
            let server = try pair.serve(version: "3.2") { call in
                switch call.method {
                case "find": throw missing
                case "break": throw Unforeseen()
                default: throw RemoteFailure.noSuchMethod(call.method)
                }
            }
            defer { server.close() }
            func failure(_ method: String, _ version: InterfaceVersion) -> RemoteFailure? {
                let error = #expect(throws: MessageError.self) {
                    try pair.caller.call(pair.topic, MethodCall(method, version: version), within: patience)
                }
                guard case .failed(let failure)? = error else { return nil }
                return failure
            }
            #expect(failure("find", "3.2") == missing)
            #expect(failure("break", "3.0")?.name == "Unforeseen")
            #expect(failure("other", "3.0")?.name == "NoSuchMethod")
            for version: InterfaceVersion in ["3.3", "2.0", "4.0"] {
                #expect(failure("find", version)?.name == "UnsupportedVersion")
            }
        }

        @Test(arguments: Way.allCases) func whoIsMeantGetsIt(_ way: Way) throws {
            let (pair, notes) = (try Pair(way), Notes())
            defer { pair.close() }
            let servers = try ["a", "b", "c"].map { name in
                try pair.serve(name) { call in
                    notes.add("\(name) \(call.method)")
                    return .string(name)
                }
            }
            defer { for server in servers { server.close() } }
            for name in ["a", "b", "c", "b"] {
                #expect(
                    try pair.caller.call(pair.topic, server: name, MethodCall("call"), within: patience)
                        == .string(name))
            }
            try pair.caller.cast(pair.topic, to: .server("c"), MethodCall("cast"))
            #expect(notes.wait(for: 5).last == "c cast")
            try pair.caller.cast(pair.topic, to: .all, MethodCall("all"))
            #expect(notes.wait(for: 8).suffix(3).sorted() == ["a all", "b all", "c all"])
            try pair.caller.cast(pair.topic, MethodCall("one"))
            #expect(notes.wait(for: 9).last?.hasSuffix(" one") == true)
            #expect(notes.all.count == 9)
        }

        @Test(arguments: Way.allCases) func whoIsBusyKeepsNothingFromOthers(_ way: Way) throws {
            let (pair, barrier, notes) = (try Pair(way), Barrier(), Notes())
            defer { pair.close() }
            let busy = try pair.serve("busy", threads: 2) { _ in
                notes.add("busy")
                barrier.wait()
                return .string("busy")
            }
            for _ in 0..<2 { try pair.caller.cast(pair.topic, MethodCall("work")) }
            #expect(notes.wait(for: 2).count == 2)
            let free = try pair.serve("free", threads: 1) { _ in .string("free") }
            for _ in 0..<10 {
                #expect(try pair.caller.call(pair.topic, MethodCall("work"), within: patience) == .string("free"))
            }
            free.close()
            barrier.open()
            // The room is there again.
            #expect(try pair.caller.call(pair.topic, MethodCall("work"), within: patience) == .string("busy"))
            busy.close()
        }

        @Test(arguments: Way.allCases) func callsFailByTheirDeadline(_ way: Way) throws {
            let (pair, barrier, notes) = (try Pair(way), Barrier(), Notes())
            defer { pair.close() }
            let clock = ContinuousClock()
            let alone = clock.measure {
                let error = #expect(throws: MessageError.self) {
                    try pair.caller.call(pair.topic, MethodCall("a"), within: .milliseconds(1500))
                }
                #expect(error?.kind == "undelivered")
            }
            #expect(TestRun.allows(alone, limit: .seconds(4)))
            let server = try pair.serve(threads: 1) { call in
                notes.add(call.method)
                barrier.wait()
                return .null
            }
            for method in ["begun", "waiting"] {
                let error = #expect(throws: MessageError.self) {
                    try pair.caller.call(pair.topic, MethodCall(method), within: .milliseconds(1500))
                }
                #expect(error?.kind == "unanswered")
            }
            barrier.open()
            // Nobody waits for the second one any more: it is not begun.
            _ = try pair.caller.call(pair.topic, MethodCall("next"), within: patience)
            #expect(notes.all == ["begun", "next"])
            server.close()
        }

        @Test(arguments: Way.allCases) func whoeverServesLaterIsWaitedFor(_ way: Way) throws {
            let pair = try Pair(way)
            defer { pair.close() }
            let answer = Mutex<JSONValue?>(nil)
            let thread = try ServiceThread(named: "caller") {
                let found = try? pair.caller.call(pair.topic, MethodCall("a"), within: patience)
                answer.withLock { $0 = found }
            }
            _ = Deadline(after: .seconds(1)).pause(.milliseconds(500))
            let server = try pair.serve { _ in .string("here") }
            thread.join()
            #expect(answer.withLock { $0 } == .string("here"))
            server.close()
        }

        @Test(arguments: Way.allCases) func serversEndCleanly(_ way: Way) throws {
            let (pair, notes) = (try Pair(way), Notes())
            defer { pair.close() }
            let first = try pair.serve("first", threads: 2) { call in
                notes.add("first")
                _ = Deadline(after: .seconds(1)).pause(.milliseconds(300))
                return call["number"]
            }
            let answers = Notes()
            let callers = try (0..<12).map { number in
                try ServiceThread(named: "caller") {
                    let call = MethodCall("work", [.init("number", .integer(number))])
                    let answer = try? pair.caller.call(pair.topic, call, within: patience)
                    answers.add(answer == .integer(number) ? "well" : "\(number): \(String(describing: answer))")
                }
            }
            #expect(notes.wait(for: 2).count >= 2)
            first.close()
            let taken = notes.all.count
            let second = try pair.serve("second") { call in
                notes.add("second")
                return call["number"]
            }
            for caller in callers { caller.join() }
            #expect(answers.all == Array(repeating: "well", count: 12))
            #expect(notes.all.count == 12 && notes.all.filter { $0 == "first" }.count == taken && taken < 12)
            second.close()
        }

        @Test(arguments: Way.allCases) func eventsAreHeard(_ way: Way) throws {
            let (pair, notes) = (try Pair(way), Notes())
            defer { pair.close() }
            let type = "test.\(OsloMessage.makeID())"
            let listener = try pair.server.listen(threads: 1) { event in
                if event["event_type"] == .string(type) { notes.add(event["payload"]?.text ?? "") }
            }
            // Before the listener has come there is nobody to hear.
            let deadline = Deadline(after: patience)
            repeat {
                pair.caller.notify(.object([.init("event_type", .string(type)), .init("payload", .integer(1))]))
            } while notes.all.isEmpty && deadline.pause()
            #expect(notes.all.first == "1")
            listener.close()
        }

        @Test(arguments: Way.allCases) func manyCallAtOnce(_ way: Way) throws {
            let (pair, notes) = (try Pair(way), Notes())
            defer { pair.close() }
            let servers = try (0..<2).map { try pair.serve("\($0)") { $0["number"] } }
            let callers = try (0..<30).map { caller in
                try ServiceThread(named: "caller") {
                    for number in 0..<20 {
                        let value = JSONValue.integer(caller * 100 + number)
                        let call = MethodCall("echo", [.init("number", value)])
                        if (try? pair.caller.call(pair.topic, call, within: patience)) == value { notes.add("") }
                    }
                }
            }
            for caller in callers { caller.join() }
            #expect(notes.all.count == 600)
            for server in servers { server.close() }
        }
    }
}
