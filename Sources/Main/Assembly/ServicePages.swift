import NIOCore
import PlatformKit
import Proxy
import Synchronization

/// What other web servers have, for services: from an event loop of the proxy to threads that wait.
final class ServicePages: WebPages {
    private struct State {
        /// Of what is under way.
        var inboxes: [ObjectIdentifier: Inbox] = [:]
        var isClosed = false
    }

    private let eventLoop: any EventLoop
    private let loop: NIOLoopBound<ProxyLoop>
    private let state = Mutex(State())

    init(_ loop: NIOLoopBound<ProxyLoop>) {
        self.loop = loop
        eventLoop = loop.value.eventLoop
    }

    func isAddress(_ text: String) -> Bool { WebDownload.isAddress(text) }

    func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        let page = Page()
        let inbox = Inbox { [eventLoop] in eventLoop.execute { page.download?.resume() } }
        guard keep(inbox) else { throw Fault.ending }
        eventLoop.execute { [loop] in
            page.download = WebDownload(address, token: token, on: loop.value) { chunk in
                if inbox.push(chunk) { page.download?.pause() }
            } onEnd: { problem in
                inbox.end(problem.map { Fault(400, "The import has failed: \($0).") })
            }
        }
        defer {
            state.withLock { $0.inboxes[ObjectIdentifier(inbox)] = nil }
            eventLoop.execute {
                page.download?.close()
                page.download = nil
            }
        }
        return try take { try inbox.next() }
    }

    /// Has a server answer a question that operators have named, while the thread waits.
    func ask(_ question: WebQuestion) throws -> [UInt8] {
        @Sendable func failure(_ reason: String, status: UInt16 = 503) -> Fault {
            Fault(
                status, "Another server can't be asked now. Try again later.",
                detail: "\(question.address) can't be asked: \(reason)")
        }
        let inbox = Inbox {}
        guard keep(inbox) else { throw Fault.ending }
        defer { state.withLock { $0.inboxes[ObjectIdentifier(inbox)] = nil } }
        let running = Exchange()
        eventLoop.execute { [loop] in
            running.exchange = WebExchange(
                question.address, headers: question.headers, form: question.body, on: loop.value
            ) { chunk in
                _ = inbox.push(chunk)
            } onEnd: { problem in
                switch problem {
                case nil: inbox.end()
                case .refused(let status)?: inbox.end(failure("it answers with status \(status)", status: 502))
                case .unreachable(let reason)?: inbox.end(failure(reason))
                }
            }
        }
        defer {
            eventLoop.execute {
                running.exchange?.close()
                running.exchange = nil
            }
        }
        var answer: [UInt8] = []
        while let chunk = try inbox.next() {
            answer += chunk.readableBytesView
            guard answer.count <= WebQuestion.longestAnswer else { throw failure("the answer is too long") }
        }
        return answer
    }

    /// False when there is nothing more to begin.
    private func keep(_ inbox: Inbox) -> Bool {
        state.withLock { state in
            if !state.isClosed { state.inboxes[ObjectIdentifier(inbox)] = inbox }
            return !state.isClosed
        }
    }

    /// Ends what is under way.
    func close() {
        let inboxes = state.withLock { state in
            state.isClosed = true
            return Array(state.inboxes.values)
        }
        for inbox in inboxes { inbox.end(Fault.ending) }
    }

    /// A question under way. Belongs to the event loop.
    private final class Exchange: @unchecked Sendable { var exchange: WebExchange? }

    /// A download under way. Belongs to the event loop.
    private final class Page: @unchecked Sendable { var download: WebDownload? }
}
