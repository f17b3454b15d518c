import ArgumentParser
import ClusterMap
import Daemon
import JSON
import PlatformKit
import Proxy
import StorageWire

/// `ringfort quota`
struct QuotaCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "quota", abstract: "Show and set how much an account, a project or a bucket can store.",
        discussion: """
            These quotas count objects, and their owner cannot lift them. For servers, volumes and networks, use \
            `openstack quota set`.

            Example: ringfort quota set --data ./data project web --size 500GiB
            """,
        subcommands: [Show.self, Change.self])

    struct Show: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show quotas and usage.",
            discussion: "Example: ringfort quota show --data ./data account acme")

        @OptionGroup var subject: LimitSubject

        func run() throws { try show(subject) }
    }

    struct Change: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set or remove quotas. They apply within two seconds.",
            discussion: "Example: ringfort quota set --data ./data bucket acme/logs --size 10GiB --objects none")

        @OptionGroup var subject: LimitSubject
        @Option(
            help: "The maximum total size, or none.",
            transform: { try amount($0, Quantities.bytes($0), "a size such as \(Quantities.sizeExamples)") })
        var size: Int64?
        @Option(
            help: ArgumentHelp("The maximum number of objects, or none.", valueName: "count"),
            transform: { try amount($0, Int64($0), "a whole number") })
        var objects: Int64?

        func validate() throws {
            guard size != nil || objects != nil else { throw ValidationError("Give --size or --objects.") }
        }

        func run() throws {
            try subject.store.ask { client in
                guard subject.kind == .bucket, try !client.map().isUpgraded else { return }
                try client.checkWire(.version11, know: "an operator's quotas of buckets")
            }
            let isSet = try subject.withQuota { [size, objects] in $0.set(bytes: size, objects: objects) }
            guard isSet else { throw CommandError("there is no \(subject.kind) \(subject.name)") }
            try show(subject)
        }
    }

    /// Negative for `none`.
    private static func amount(_ text: String, _ value: Int64?, _ form: String) throws -> Int64 {
        if text == "none" { return -1 }
        guard let value, value >= 0 else { throw ValidationError("expected none, or \(form)") }
        return value
    }

    private static func show(_ subject: LimitSubject) throws {
        let usage = try subject.usage()
        if subject.store.json {
            func json(_ quota: UInt64?) -> JSONValue { quota.map { .integer(Int(clamping: $0)) } ?? .null }
            let document: JSONValue = [
                "bytes": .integer(Int(usage.bytes)), "quota": json(usage.maxBytes),
                "objects": .integer(Int(usage.objects)), "max_objects": json(usage.maxObjects),
            ]
            return print(document.text)
        }
        print("Size         \(Terminal.size(usage.bytes))")
        print("Quota        \(usage.maxBytes.map { Terminal.size(Int64(clamping: $0)) } ?? "none")")
        print("Objects      \(usage.objects)")
        print("Max objects  \(usage.maxObjects.map { String($0) } ?? "none")")
    }
}
