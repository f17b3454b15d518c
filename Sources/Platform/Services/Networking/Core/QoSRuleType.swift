import PlatformKit
import ServiceAPI

/// The kinds of rules that a QoS policy can have.
enum QoSRuleType: String, FieldChoice {
    case bandwidthLimit = "bandwidth_limit"
    case dscpMarking = "dscp_marking"

    /// The code points that Neutron lists. The others work too.
    private static let dscpMarks = [0] + Array(stride(from: 8, through: 40, by: 2)) + [44, 46, 48, 56]

    fileprivate var parameters: [QoSRuleTypeView.Parameter] {
        switch self {
        case .bandwidthLimit:
            [
                .range("max_kbps", BandwidthLimitRule.rates), .range("max_burst_kbps", BandwidthLimitRule.bursts),
                .choices("direction", .second(TrafficDirection.allCases)),
            ]
        case .dscpMarking: [.choices("dscp_mark", .first(Self.dscpMarks))]
        }
    }
}

/// A type of rule and, outside a list, the values that it takes.
struct QoSRuleTypeView: ComputedItem {
    /// What implements the rule.
    struct Driver: Document {
        var name = "OVNQosDriver"
        var supportedParameters: [Parameter] = []
    }

    /// The values of one field.
    struct Parameter: Document {
        typealias Choices = Either<[Int], [TrafficDirection]>

        var parameterName = ""
        var parameterType = ""
        var parameterValues = Either<Bounds, Choices>.blank

        fileprivate static func range(_ name: String, _ range: ClosedRange<Int>) -> Self {
            let bounds = Bounds(start: range.lowerBound, end: range.upperBound)
            return Self(parameterName: name, parameterType: "range", parameterValues: .first(bounds))
        }

        fileprivate static func choices(_ name: String, _ choices: Choices) -> Self {
            Self(parameterName: name, parameterType: "choices", parameterValues: .second(choices))
        }
    }

    /// The smallest and the largest value.
    struct Bounds: Document {
        var start = 0
        var end = 0
    }

    static let envelope: Envelope = "rule_type"
    static let filters = ["type"]
    /// With one driver, both give the same list.
    static let options = ["all_rules", "all_supported"]

    @Field var type: QoSRuleType
    @Field(.omitsNil) var drivers: [Driver]?

    static func list(_ call: Call, _ list: ComputedList<Self>) -> [Selected<Self>] {
        list.select(from: QoSRuleType.allCases.map { type in Self { $0.type = type } })
    }

    static func show(_ call: Call) throws -> Self {
        guard let type = QoSRuleType(rawValue: call["type"]) else {
            throw Fault.named(404, "QosRuleTypeNotFound", "QoS rule type \(call["type"].prefix(80)) is not supported.")
        }
        return Self {
            $0.type = type
            $0.drivers = [Driver(supportedParameters: type.parameters)]
        }
    }
}
