package import LocalNode
package import PlatformKit

extension Parts {
    /// Starts threads for long work, which is asked to end when they stop.
    package func start(_ name: String, turnsNamed threadName: String) throws -> Turns {
        try start(name) {
            try Turns(named: threadName)
        } stop: {
            $0.close()
        }
    }
}
