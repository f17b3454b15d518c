import Cryptography
import Glibc
import JSON
import Logging
import NIOCore
import PlatformKit
import TestWorld

@testable import Orchestration

/// Evaluates expressions in a stack that has parameters, conditions and a file, and whose one resource does not exist yet.
final class Evaluator {
    private static let sections = """
        parameters:
          name: {type: string, default: web}
          count: {type: number, default: 2}
          ports: {type: comma_delimited_list, default: "80,443"}
          settings: {type: json, default: {disks: [{size: 10}], zone: a}}
        resources:
          server: {type: "OS::Heat::TestResource"}

        """
    private static let conditions = """
        conditions:
          is_web: {equals: [{get_param: name}, web]}
          is_other: {not: is_web}
          circle: {not: circle}

        """

    let scope: Scope
    private let directory: String
    private let engine: Engine

    init(version: String = "2021-04-16") throws {
        var pattern = Array("/dev/shm/ringfort-templates-XXXXXX".utf8CString)
        guard let path = mkdtemp(&pattern).map({ String(cString: $0) }) else { throw Fault(500, "no directory") }
        directory = path
        let configuration = OrchestrationConfiguration(
            database: "\(path)/stacks.db", nodeID: "node", host: "host", version: "0",
            clusterKey: ClusterKey(secret: [1]), caller: { _ in nil }, trustToken: { _ in nil }, service: { _ in nil },
            objectStore: { _, _, _ in throw Fault.ending }, pages: NoPages(), publish: { _ in true },
            world: SimulatedProcess(SimulatedTime()).makeWorld())
        engine = try Engine(configuration, logger: Logger(label: "templates"))
        let text = "heat_template_version: \(version)\n\(Self.sections)\(version < "2016-10-14" ? "" : Self.conditions)"
        var definition = Definition(
            template: try YAML.document(.string(text), named: "template"), files: ["boot.sh": "echo hello"])
        let library = Library(definition)
        try definition.bind(library, session: nil)
        let stack = Stack(
            id: "id", name: "stack", projectID: "project", rootID: "id", owner: "user", baseURL: "", startedAt: 0,
            createdAt: 0)
        scope = try Scope(stack, definition, library: library, session: Session(engine, .stack(rootID: "id")))
    }

    deinit {
        engine.close()
        for suffix in ["", "-wal", "-shm"] { unlink("\(directory)/stacks.db\(suffix)") }
        rmdir(directory)
    }

    /// A value in YAML's flow style.
    static func parse(_ text: String) throws -> JSONValue {
        try YAML.document(.string("value: \(text)"), named: "expression")["value"] ?? .null
    }

    func evaluate(_ expression: String) throws -> JSONValue { try scope.evaluate(Self.parse(expression)) }
}

private struct NoPages: WebPages {
    func isAddress(_ text: String) -> Bool { false }

    func read<Result>(
        _ address: String, token: String?, _ take: (_ next: @escaping () throws -> ByteBuffer?) throws -> Result
    ) throws -> Result {
        throw Fault.ending
    }
}
