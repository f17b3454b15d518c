import ArgumentParser
import Glibc
import JSON
import LocalNode
import Login
import ObjectClient

/// How `bucket set --storage-policy` converts a bucket.
struct ConversionOptions: ParsableArguments {
    @Flag(help: "Return when the conversion has started. `bucket show` has its progress.")
    var noWait = false

    private static let pollMicroseconds: UInt32 = 500_000

    /// Shows the progress until all bodies have moved. Interrupting it does not stop the conversion.
    func wait(for bucket: Bucket) throws {
        guard !noWait else { return }
        let log = ProgressLog()
        defer { log.clear() }
        var policy: String?
        while case let storage = try bucket.requireStorage(), let conversion = storage.conversion {
            if policy != storage.policy {
                guard policy == nil else { throw CommandError("somebody has redirected it to \(storage.policy)") }
                policy = storage.policy
                log.step("Converting \(bucket.name) to \(storage.policy). It goes on if you interrupt this command.")
            }
            if let problem = conversion.problem {
                guard conversion.hasMovedAll else {
                    throw CommandError("the conversion has stalled: \(problem)")
                }
                return log.step(
                    "All objects have moved. The bucket is not yet as available as \(storage.policy) allows: \(problem). "
                        + "Convert the other buckets first, because that also copies their objects.")
            }
            log.transfer(conversion.bytes, of: conversion.totalBytes)
            usleep(Self.pollMicroseconds)
        }
    }
}

extension Bucket.Storage {
    /// For `bucket show`.
    var rows: [(label: String, text: String, member: JSONMember)] {
        let name = ("Storage policy", policy, JSONMember("storage_policy", .string(policy)))
        guard let conversion else { return [name] }
        let text = "\(readableSize(conversion.bytes)) of \(readableSize(conversion.totalBytes))"
        let value = JSONValue(
            omittingNil: [
                "bytes": conversion.bytes, "total_bytes": conversion.totalBytes, "problem": conversion.problem,
            ])
        return [
            name,
            ("Converted", text + (conversion.problem.map { ", but \($0)" } ?? ""), JSONMember("conversion", value)),
        ]
    }
}
