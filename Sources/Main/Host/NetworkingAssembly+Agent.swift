import NetworkAgent
import Networking
import PlatformKit
import Synchronization

extension NetworkingAssembly {
    /// The host's network agent, from when Open vSwitch runs.
    final class StartedAgent: Sendable {
        private let agent = Mutex<NetworkAgent?>(nil)

        var value: NetworkAgent? {
            get { agent.withLock { $0 } }
            set { agent.withLock { $0 = newValue } }
        }
    }

    /// Adds the host's network to the start of the hypervisor.
    static func addAgent(_ started: StartedAgent, _ networking: NetworkingService, to context: ServiceContext) {
        context.hypervisor.add { cleanups in
            try NetworkAgent.checkRequirements()
            try context.settleHost()
            let agent = try makeAgent(context, networking)
            cleanups.append(agent.close)
            started.value = agent
        }
        // A step of its own: while one bridge is wrong, each attempt keeps OVN running for the other hosts.
        context.hypervisor.add { cleanups in
            guard let agent = started.value else { return }
            try start(agent, networking, context)
            let task = try agent.startTask(logger: context.logger)
            cleanups.append(task.stop)
            let hostSwitch = try HostCommand.hostSwitch(of: context.directory)
            let balancers = BalancerAgent(
                host: context.host.name, hostSwitch, logger: context.logger, exchange: networking.exchange)
            let chores =
                [balancers.chore] + (context.isShared ? [networking.directoryChore(for: context.host.name)] : [])
            let others = try chores.start(logger: context.logger)
            cleanups += others.map { $0.stop }
            context.health.watch([task] + others)
            let checks = hostSwitch.healthChecks + [agent.healthCheck, balancers.healthCheck]
            try context.watch(checks, until: &cleanups)
            context.hostNetwork = agent
        }
    }
}
