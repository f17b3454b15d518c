import NIOCore

/// Measures how many bytes a download needs in flight to keep its source busy: its rate times the delay of a fetch.
///
/// The delay is the shortest that was seen, because longer ones include the queue that a wide window causes itself.
/// The rate includes the pauses of a slow client.
struct DeliveryMeter {
    /// Twice what was in flight in the last round trip, so that a window that limits the rate doubles with each one.
    private(set) var wantedWindow = 0

    /// The one fetch that is being timed: where it ends in the body, and when it was requested.
    private var timed: (end: Int64, since: NIODeadline)?
    private var delay: TimeAmount?
    /// The round trip that is being counted: its start, and the position in the body then.
    private var round: (since: NIODeadline, position: Int64)?

    /// Notes a request for the bytes before `end`.
    mutating func noteRequest(upTo end: Int64, now: NIODeadline) {
        if timed == nil { timed = (end, now) }
    }

    /// Notes that all bytes before `position` have arrived.
    mutating func noteArrival(upTo position: Int64, now: NIODeadline) {
        if let fetch = timed, position >= fetch.end {
            delay = min(delay ?? now - fetch.since, now - fetch.since)
            timed = nil
        }
        guard let delay, let round else { return self.round = (now, position) }
        let elapsed = now - round.since
        guard elapsed >= delay, elapsed > .zero else { return }
        let share = Double(delay.nanoseconds) / Double(elapsed.nanoseconds)
        wantedWindow = Int(2 * share * Double(position - round.position))
        self.round = (now, position)
    }
}
