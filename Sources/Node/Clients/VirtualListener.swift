package import HTTPServer
package import Logging
package import NIOCore
import Synchronization

/// A second listener of an application, on the cloud's virtual IP. It is open whether or not the machine has the address.
package final class VirtualListener: Sendable {
    private let bind: @Sendable (_ address: String) throws -> HTTPListener?
    private let state = Mutex<(address: String?, listener: HTTPListener?, isClosed: Bool)>((nil, nil, false))

    /// - Parameter main: the application's first listener.
    package init(
        beside main: HTTPListener, application: any HTTPApplication, configuration: HTTPConfiguration,
        group: any EventLoopGroup, logger: Logger
    ) {
        let (isOnEveryAddress, port) = (["0.0.0.0", "::"].contains(main.address.ipAddress), main.address.port ?? 0)
        bind = { address in
            guard !isOnEveryAddress else { return nil }
            return try HTTPListener.bind(
                host: address, port: port, group: group, application: application, configuration: configuration,
                allowsAbsentAddress: true, logger: logger
            ).wait()
        }
    }

    /// With `nil`, it stops listening.
    package func listen(on address: String?) throws {
        try state.withLock { state in
            guard !state.isClosed, address != state.address else { return }
            try? state.listener.take()?.drain(within: .seconds(1)).wait()
            state.address = nil
            state.listener = try address.flatMap(bind)
            state.address = address
        }
    }

    /// Begins to let running requests end.
    package func drain(within time: TimeAmount) -> EventLoopFuture<Void>? {
        state.withLock { state in
            state.isClosed = true
            return state.listener.take()?.drain(within: time)
        }
    }
}
