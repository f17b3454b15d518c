import Encoding
import JSON
import PlatformKit
import ServiceAPI

/// Values by parameter, each of the type that the engine's image declares.
typealias EngineSettings = OrderedMap<JSONValue>

extension EngineSettings {
    /// What an instance records of the settings that its guest has.
    var text: String { stored.text }

    func merging(_ changes: EngineSettings) -> EngineSettings {
        changes.entries.reduce(into: self) { $0[$1.name] = $1.value }
    }
}

/// A setting that configuration groups may have, as users see it.
struct ParameterView: Document {
    static let envelope = Envelope(nil, list: "configuration-parameters")

    var name = ""
    var type = Engine.Parameter.Kind.string
    var restartRequired = false
    var datastoreVersionID = DatastoreVersionID.blank
    @Field(.omitsNil) var min: JSONValue?
    @Field(.omitsNil) var max: JSONValue?
    @Field(.omitsNil) var choices: [String]?
    @Field(.omitsNil) var unit: SettingUnit?
}

extension Engine {
    /// A setting that configuration groups may have.
    struct Parameter: Document {
        enum Kind: String, FieldChoice { case integer, float, boolean, string }

        @Field var name: String
        @Field var type: Kind
        var min, max: JSONValue?
        /// Numbers that are allowed outside the range, such as 0 for no limit.
        var also = Reported<[Double]>()
        var unit: SettingUnit?
        /// Whether `1k` is 1,000 bytes and only `1kb` is 1,024.
        var decimalSuffixes: Bool?
        var choices: [String]?
        /// Other names of choices.
        var aliases = Reported<[String: String]>()
        @Field var restartRequired: Bool
    }

    /// Reads settings as engines' manuals spell them, and returns them as the agent takes them, sorted by name.
    /// Throws 422 unless each member is a parameter with an allowed value.
    func settings(_ values: JSONValue) throws -> EngineSettings {
        guard let members = values.members else { throw Fault.invalid("values", "It must be an object.") }
        func key(_ name: String) -> [UInt8] {
            name.lowercased().utf8.map { $0 == UInt8(ascii: "-") ? UInt8(ascii: "_") : $0 }
        }
        let parameters = Dictionary(try parameters.map { (key($0.name), $0) }) { first, _ in first }
        var settings: [String: JSONValue] = [:]
        for member in members {
            guard let parameter = parameters[key(member.name)] else {
                throw Fault(
                    422, "The configuration parameter \(member.name.prefix(100)) is not supported for this datastore.")
            }
            settings.updateValue(try parameter.read(member.value), forKey: parameter.name)
        }
        return EngineSettings(settings.sorted { $0.key < $1.key }.map { ($0, $1) })
    }
}

extension Engine.Parameter {
    private static let maxBytes = 256

    fileprivate func read(_ value: JSONValue) throws -> JSONValue {
        let text = value.string ?? value.text
        guard text.utf8.count <= Self.maxBytes, DatabaseLimits.isPlain(text) else {
            throw refusal("has more than \(Self.maxBytes) bytes or a control character")
        }
        switch type {
        case .boolean:
            guard let flag = ValueDecoder.boolean(Self.word(text)) else { throw refusal("is not of type boolean") }
            return .bool(flag)
        case .string:
            guard value.string != nil else { throw refusal("is not of type string") }
            guard let choices else { return value }
            let word = aliases.value?[Self.word(text)] ?? Self.word(text)
            guard let choice = choices.first(where: { $0 == text }) ?? choices.first(where: { $0.lowercased() == word })
            else { throw refusal("is not one of \(choices.joined(separator: ", "))") }
            return .string(choice)
        case .integer, .float: return try checked(value.double == nil ? number(Self.word(text)) : value)
        }
    }

    /// A number, in the parameter's unit if it has a suffix.
    private func number(_ word: String) throws -> JSONValue {
        if let integer = Int(word) { return .integer(integer) }
        if let number = Double(word), number.isFinite { return .number(number) }
        let digits = word.prefix { "+-.0123456789".contains($0) }
        let suffix = String(word.dropFirst(digits.count).drop { $0.isWhitespace })
        guard let number = Double(digits), let factor = unit?.factor(of: suffix, isDecimal: decimalSuffixes == true)
        else { throw refusal("is not of type \(type.rawValue)") }
        let amount = number * factor
        // Decimal fractions are not exact in binary.
        return .number(abs(amount - amount.rounded()) <= 4 * amount.ulp ? amount.rounded() : amount)
    }

    private func checked(_ value: JSONValue) throws -> JSONValue {
        guard let number = value.double, number.isFinite, type == .float || value.integer != nil else {
            throw refusal("is not of type \(type.rawValue)")
        }
        if also.value?.contains(number) != true {
            if let min, number < min.double ?? number { throw refusal("is less than the minimum allowed: \(min.text)") }
            if let max, number > max.double ?? number {
                throw refusal("is greater than the maximum allowed: \(max.text)")
            }
        }
        return value.integer.map { .integer($0) } ?? value
    }

    /// In lower case, and without the blanks and quotes that it may have around it in a configuration file.
    private static func word(_ text: String) -> String {
        let word = text.lowercased().trimmed
        let isQuoted = word.count > 1 && word.first == word.last && (word.first == "'" || word.first == "\"")
        return String(isQuoted ? word.dropFirst().dropLast() : word)
    }

    private func refusal(_ problem: String) -> Fault {
        let hint = unit.map { " Its unit is \($0.name); a value may also end in \($0.suffixes)." }
        return Fault(422, "The value for the configuration parameter \(name) \(problem).\(hint ?? "")")
    }

    func view(of version: DatastoreVersion) -> ParameterView {
        var view = ParameterView(
            name: name, type: type, restartRequired: restartRequired, datastoreVersionID: version.id)
        view.min = min
        view.max = max
        view.choices = choices
        view.unit = unit
        return view
    }
}

/// What the number of a setting counts.
enum SettingUnit: String, FieldChoice {
    case bytes = "B"
    case kibibytes = "kB"
    case pages = "8kB"
    case mebibytes = "MB"
    case microseconds = "us"
    case milliseconds = "ms"
    case seconds = "s"

    private static let microsecondsIn: [String: Double] = [
        "us": 1, "ms": 1e3, "s": 1e6, "min": 60e6, "h": 3600e6, "d": 86_400e6,
    ]
    private static let powers = ["k": 1, "m": 2, "g": 3, "t": 4]

    /// `size` is in bytes or microseconds.
    private var facts: (name: String, size: Double, isTime: Bool) {
        switch self {
        case .bytes: ("bytes", 1, false)
        case .kibibytes: ("kB", 0x1p10, false)
        case .pages: ("pages of 8 kB", 0x1p13, false)
        case .mebibytes: ("MB", 0x1p20, false)
        case .microseconds: ("microseconds", 1, true)
        case .milliseconds: ("milliseconds", 1e3, true)
        case .seconds: ("seconds", 1e6, true)
        }
    }

    fileprivate var name: String { facts.name }
    fileprivate var suffixes: String { facts.isTime ? "us, ms, s, min, h or d" : "B, kB, MB, GB or TB" }

    /// How many of this unit a lower-case suffix stands for.
    fileprivate func factor(of suffix: String, isDecimal: Bool) -> Double? {
        if facts.isTime { return Self.microsecondsIn[suffix].map { $0 / facts.size } }
        if suffix == "b" { return 1 / facts.size }
        let rest = suffix.dropFirst()
        guard let power = Self.powers[String(suffix.prefix(1))], ["", "b", "ib"].contains(rest) else { return nil }
        let base: Double = isDecimal && rest.isEmpty ? 1000 : 1024
        return repeatElement(base, count: power).reduce(1, *) / facts.size
    }
}
