package import NIOCore
import Synchronization

/// Hands the writes of a batch that belong to one event loop over to it, all in one turn: there `completed` is called.
package final class EventLoopSink: CompletionSink {
    let eventLoop: any EventLoop

    package init(eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    package func deliver(_ finished: [FinishedWrite]) {
        eventLoop.execute {
            for write in finished {
                write.completion.completed(write.outcome)
            }
        }
    }
}

/// The sinks of all event loops that have asked for one.
package final class EventLoopSinks: Sendable {
    /// There are few, so a list is searched.
    private let sinks = Mutex<[EventLoopSink]>([])

    package init() {}

    package func sink(for eventLoop: any EventLoop) -> EventLoopSink {
        sinks.withLock { sinks in
            for sink in sinks where sink.eventLoop === eventLoop { return sink }
            let sink = EventLoopSink(eventLoop: eventLoop)
            sinks.append(sink)
            return sink
        }
    }
}
