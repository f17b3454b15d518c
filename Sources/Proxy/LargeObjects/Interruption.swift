/// Ends the waits of tasks whose work is no longer needed, as the disconnect of a client does.
final class Interruption: ConnectedClient {
    private(set) var isGone = false
    private var suspensions: [Suspension] = []

    func add(_ suspension: Suspension) { suspensions.append(suspension) }

    func remove(_ suspension: Suspension) { suspensions.removeAll { $0 === suspension } }

    func interrupt() {
        isGone = true
        while let suspension = suspensions.popLast() { suspension.resume() }
    }
}
