package import ArgumentParser

/// `ringfort storage` and `proxy`, which run from ring files.
package var separateProcessCommands: [any ParsableCommand.Type] { [StorageCommand.self, ProxyCommand.self] }
