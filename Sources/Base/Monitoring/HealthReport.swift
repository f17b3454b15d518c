package import JSON

/// What a node knows about its part of the cloud at one moment.
package struct HealthReport: Decodable, Sendable, Equatable {
    /// Whether a part works, and if not, why.
    package struct Readiness: StoredValue, Equatable {
        package enum State: String, StoredValue {
            case starting, ready, failed
        }

        package let state: State
        package let ready: Bool
        /// The `check`, `message` and `fix` of the finding that keeps it from being ready.
        package let check: String?
        package let reason: String?
        package let fix: String?

        init(_ state: State, because finding: Finding?) {
            self.state = state
            ready = state == .ready
            check = finding?.check
            reason = finding?.message
            fix = finding?.fix
        }
    }

    /// Something that `ringfort status` shows even when all is well, by its name in the JSON.
    package enum Fact: String, CaseIterable, Sendable {
        case controlNodes = "control_nodes"
        case databasePrimary = "database_primary"
        case databaseStandbys = "database_standbys"
        case virtualIP = "virtual_ip"
        case hostLoss = "host_loss"

        package var title: String {
            switch self {
            case .controlNodes: "Control nodes"
            case .databasePrimary: "Database primary"
            case .databaseStandbys: "Database standbys"
            case .virtualIP: "Virtual IP"
            case .hostLoss: "Loss of a host"
            }
        }
    }

    package var facts: [Fact: String] = [:]
    /// The OpenStack APIs; `nil` on a node without them.
    package var cloud: Readiness?
    /// `nil` unless the node is meant to run servers.
    package var hypervisor: Readiness?
    package var findings: [Finding] = []

    /// The report of a node that only stores.
    package init() {}

    package init(from decoder: any Decoder) throws {
        let object = try JSONObject(from: decoder)
        cloud = try object["cloud"]
        hypervisor = try object["hypervisor"]
        findings = try object["findings", default: []]
        let known: [String: String] = try object["cloud_facts", default: [:]]
        for fact in Fact.allCases { facts[fact] = known[fact.rawValue] }
    }

    /// The members `cloud`, `hypervisor` and `cloud_facts` of `status --json` and `doctor --json`.
    package var readinessMembers: [JSONMember] {
        let known = Fact.allCases.compactMap { fact in facts[fact].map { JSONMember(fact.rawValue, .string($0)) } }
        return [
            JSONMember("cloud", cloud.stored), JSONMember("hypervisor", hypervisor.stored),
            JSONMember("cloud_facts", .object(known)),
        ]
    }

    package var json: JSONValue { .object(readinessMembers + [JSONMember("findings", .array(findings.map(\.stored)))]) }
}
