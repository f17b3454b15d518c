import Daemon
import Logging
import Synchronization

/// A running node's `AlertState`. It is saved in the background, so that a full or hung disk can still be reported.
final class AlertStore: Sendable {
    private let file: AlertFile
    private let logger: Logger
    private let current: Mutex<AlertState>
    /// Held while the file is written.
    private let savedDigest: Mutex<Int64>
    private let saver = Mutex<RepeatedWork?>(nil)

    init(_ file: AlertFile, logger: Logger) throws {
        self.file = file
        self.logger = logger
        var stored = AlertState()
        do { stored = try file.read() } catch {
            logger.error("Failed to read the alert channels", metadata: ["error": "\(error)"])
        }
        savedDigest = Mutex(stored.digest)
        current = Mutex(stored)
        let work = try RepeatedWork { [weak self] in .seconds(self?.attemptSave() == false ? 60 : 3600) }
        saver.withLock { $0 = work }
    }

    var state: AlertState { current.withLock { $0 } }

    /// Never blocks.
    func update(_ change: (inout AlertState) -> Void) {
        current.withLock { change(&$0) }
        saver.withLock { $0 }?.hurry()
    }

    /// Returns when all earlier changes are durable.
    func save() throws {
        try savedDigest.withLock { saved in
            let state = state
            guard state.digest != saved else { return }
            try file.write(state)
            saved = state.digest
        }
    }

    func close() {
        saver.withLock { $0.take() }?.stop()
        _ = attemptSave()
    }

    private func attemptSave() -> Bool {
        do { try save() } catch {
            logger.error("Failed to save the state of alerts", metadata: ["error": "\(error)"])
            return false
        }
        return true
    }
}
