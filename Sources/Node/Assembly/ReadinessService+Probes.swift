import ClusterMap
import NIOCore
import ProxyRouter

extension ReadinessService {
    /// Responds to the health probes of the client port.
    var probes: HealthProbe.Source {
        { [self] question, respond in
            readiness().whenSuccess { readiness in
                switch question {
                case .ready: respond(readiness.obstacle == nil)
                case .stoppable: respond(readiness.isStoppable)
                case .writable: respond(readiness.isWritable)
                case .readable: respond(readiness.isReadable)
                }
            }
        }
    }
}
