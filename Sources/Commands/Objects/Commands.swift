package import ArgumentParser
import Daemon
import Glibc
import ObjectClient

/// The commands that work on any S3 endpoint, in the order of `ringfort --help`.
package var endpointCommands: [any ParsableCommand.Type] {
    [
        ListCommand.self, CopyCommand.self, MoveCommand.self, SyncCommand.self, RemoveCommand.self, CatCommand.self,
        StatCommand.self, UsageCommand.self, ShareCommand.self, MigrateCommand.self,
    ]
}

/// Those below `ringfort bucket`.
package var bucketCommands: [any ParsableCommand.Type] {
    [
        BucketCommand.List.self,
        BucketCommand.Create.self, BucketCommand.Delete.self, BucketCommand.Show.self, BucketCommand.Change.self,
        BucketCommand.Rewind.self, BucketCommand.Import.self,
    ]
}

/// A command that talks to an S3 endpoint.
protocol EndpointCommand: ParsableCommand {
    var access: EndpointOptions { get }

    func endpoint() throws -> S3Endpoint
    func run(_ client: S3Client) throws
}

extension EndpointCommand {
    func endpoint() throws -> S3Endpoint { try access.resolve() }

    func run() throws { try reporting { try run(S3Client(endpoint())) } }

    /// Errors can hold names and messages from the endpoint.
    func reporting(_ work: () throws -> Void) throws {
        do { try work() } catch  where !(error is ExitCode) {
            Terminal.flush()
            throw CommandError("\(error)".escapedForTerminal)
        }
        try FileError.check("write", "standard output") { fflush(nil) }
    }
}
