package import ArgumentParser
import Daemon
import Glibc
package import ObjectClient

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
        SnapshotCommand.self, ForkCommand.self, BucketCommand.Rewind.self, BucketCommand.Import.self,
    ]
}

/// Lets a command of another module find its endpoint as these do.
package func withEndpoint(
    data: String?, login: String?, profile: String?, url: String?, _ work: (S3Client) throws -> Void
)
    throws
{
    let options = [("data", data), ("login", login), ("profile", profile), ("endpoint", url)]
    let access = try EndpointOptions.parse(options.compactMap { name, value in value.map { "--\(name)=\($0)" } })
    try reporting { try work(S3Client(access.resolve())) }
}

package func bucketLocation(named text: String) throws -> S3Location { try BucketCommand.bucket(named: text) }

/// A command that talks to an S3 endpoint.
protocol EndpointCommand: ParsableCommand {
    var access: EndpointOptions { get }

    func endpoint() throws -> S3Endpoint
    func run(_ client: S3Client) throws
}

extension EndpointCommand {
    func endpoint() throws -> S3Endpoint { try access.resolve() }

    func run() throws { try reporting { try run(S3Client(endpoint())) } }
}

/// Errors can hold names and messages from the endpoint.
func reporting(_ work: () throws -> Void) throws {
    do { try work() } catch  where !(error is ExitCode) {
        Terminal.flush()
        throw CommandError("\(error)".escapedForTerminal)
    }
    try FileError.check("write", "standard output") { fflush(nil) }
}
