import ArgumentParser
import ClusterCommands
import StoreCommands

/// The commands that administer the store, in the order of `ringfort --help`.
var storeAdministrationCommands: [any ParsableCommand.Type] {
    clusterCommands.map { $0 == DeviceCommand.self ? DeviceGroup.self : $0 } + storeCommands
}

/// `ringfort device`. Its `accept-loss` needs the proxy's code, which the other subcommands are built without.
struct DeviceGroup: ParsableCommand {
    static var configuration: CommandConfiguration {
        var configuration = DeviceCommand.configuration
        configuration.ungroupedSubcommands.append(acceptLossCommand)
        return configuration
    }
}
