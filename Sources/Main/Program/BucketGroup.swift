import ArgumentParser
import ClusterCommands
import ObjectCommands

/// The commands for objects and buckets, in the order of `ringfort --help`.
var objectCommands: [any ParsableCommand.Type] { endpointCommands + [BucketGroup.self, MCCommand.self] }

/// `ringfort bucket`. Its `transfer` and `repair` run on a node, and the others work on any endpoint.
struct BucketGroup: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "bucket",
        abstract: "List, create, delete, configure, snapshot, fork, rewind, import, transfer and repair buckets.",
        subcommands: bucketCommands + nodeBucketCommands)
}
