import LocalNode
import Synchronization
import Testing

@Suite struct PartsTests {
    private struct Failure: Error {}

    private final class Transcript: Sendable {
        private let lines = Mutex<[String]>([])

        var text: String { lines.withLock { $0.joined(separator: " ") } }

        func note(_ line: String) { lines.withLock { $0.append(line) } }
    }

    private let transcript = Transcript()

    private func start(_ name: String, in parts: Parts, fails: Bool = false) throws {
        try parts.start(name) {
            if fails { throw Failure() }
            transcript.note("+" + name)
        } stop: {
            transcript.note("-" + name)
        }
    }

    @Test func partsStopOnceInReverse() throws {
        let parts = Parts()
        try parts.startAll { for name in ["a", "b", "c"] { try start(name, in: $0) } }
        #expect(transcript.text == "+a +b +c")
        parts.stop()
        parts.stop()
        #expect(transcript.text == "+a +b +c -c -b -a")
    }

    @Test(arguments: [("a", ""), ("b", "+a -a"), ("c", "+a +b -b -a")])
    func aFailureStopsWhatHasStarted(failing: String, expected: String) {
        #expect(throws: Failure.self) {
            try Parts().startAll { parts in
                for name in ["a", "b", "c"] { try start(name, in: parts, fails: name == failing) }
            }
        }
        #expect(transcript.text == expected)
    }

    @Test func aPartStopsAtItsReservedPlace() throws {
        let parts = Parts()
        try start("a", in: parts)
        let place = parts.reserve()
        try start("b", in: parts)
        try start("c", in: place)
        parts.stop()
        #expect(transcript.text == "+a +b +c -b -c -a")
    }

    @Test func aFailedSectionStopsOnlyItself() throws {
        let parts = Parts { if $0 == "cloud/c" { throw Failure() } }
        try start("a", in: parts)
        #expect(throws: Failure.self) {
            try parts.section("cloud").startAll { section in
                try start("b", in: section)
                try start("c", in: section.reserve())
            }
        }
        #expect(transcript.text == "+a +b -b")
        parts.stop()
        #expect(transcript.text == "+a +b -b -a")
    }

    @Test func aDetachedListIsStoppedByItsOwner() throws {
        let parts = Parts()
        let attempt = parts.detached("attempt")
        try start("a", in: attempt)
        parts.stop()
        #expect(transcript.text == "+a")
        attempt.stop()
        #expect(transcript.text == "+a -a")
    }

    @Test func whatIsAlreadyOpenStopsIfItsCheckFails() {
        let parts = Parts { _ in throw Failure() }
        #expect(throws: Failure.self) { try parts.onStop("a") { transcript.note("-a") } }
        parts.stop()
        #expect(transcript.text == "-a")
    }

    @Test func aPartIsKeptUntilItStops() throws {
        let parts = Parts()
        weak var part: Transcript?
        part = try parts.start("a") { Transcript() }
        #expect(part != nil)
        parts.stop()
        #expect(part == nil)
    }
}
