package import HTTPServer
package import Logging
package import NIOCore
import Node
package import PlatformKit
import Synchronization

/// Responds with 503 on the cloud port while the services wait for the cluster's own database.
package final class CloudStandIn: Sendable {
    private let bind: @Sendable () throws -> (HTTPListener, VirtualListener)
    private let listeners = Mutex<(main: HTTPListener, virtual: VirtualListener)?>(nil)

    package init(
        listen: String, port: Int, configuration: HTTPConfiguration, health: HealthMonitor, group: any EventLoopGroup,
        logger: Logger
    ) {
        bind = {
            let application = HealthEndpoint(before: nil, monitor: health)
            let main = try HTTPListener.bind(
                host: listen, port: port, group: group, application: application, configuration: configuration,
                logger: logger
            ).wait()
            let virtual = VirtualListener(
                beside: main, application: application, configuration: configuration, group: group, logger: logger)
            return (main, virtual)
        }
    }

    /// A port that is taken is reported when the services try to open it.
    package func open() { listeners.withLock { if $0 == nil { $0 = try? bind() } } }

    package func listen(onVirtualIP address: String?) throws {
        try listeners.withLock { try $0?.virtual.listen(on: address) }
    }

    package func close() {
        listeners.withLock { listeners in
            guard let (main, virtual) = listeners.take() else { return }
            try? virtual.drain(within: .milliseconds(200))?.wait()
            try? main.drain(within: .milliseconds(200)).wait()
        }
    }
}
