import Access
import Daemon
import S3Protocol

/// How the value that an operator types becomes the stored one, and which values are refused.
extension Setting {
    /// Returns the value in the spelling that every version of a node reads: `Yes` is `yes`, and `1h` is `3600`.
    ///
    /// A value that is not understood is returned as it is, to be refused with the others.
    package func normalized(_ typed: String) -> String {
        // Here a space is a character like any other.
        guard form != .characters, form != .pattern else { return typed }
        let start = String(decoding: SavedText.utf8(Array(typed.utf8)), as: UTF8.self).drop(while: \.isWhitespace)
        guard let last = start.lastIndex(where: { !$0.isWhitespace }) else { return typed }
        let value = String(start[...last])
        if [.flag, .keyUse, .queueType, .dialect].contains(form) { return value.lowercased() }
        guard Double(value) == nil, let number = quantity(value) else { return value }
        return Int64(exactly: number).map { "\($0)" } ?? "\(number)"
    }

    /// Returns a value that has a unit as a number of the setting's own unit.
    private func quantity(_ value: String) -> Double? {
        if form == .seconds { return Quantities.seconds(value) }
        guard form == .length || form == .gibibytes else { return nil }
        return Quantities.bytes(value).map { Double($0) / (form == .length ? 1 : Double(1 << 30)) }
    }

    /// Returns the settings whose values would be read as something else, with the reason for each.
    ///
    /// New values are refused for these reasons. Earlier versions stored such values, so they must not stop a node.
    package static func problems(in values: [String: String]) -> [String] {
        allCases.compactMap { setting in values[setting.rawValue].flatMap { setting.problem(with: $0) } }
    }

    /// Returns why a value would be read as something else. It repeats no value that may hold a secret.
    package func problem(with value: String) -> String? {
        let items = value.utf8.split(separator: UInt8(ascii: ",")).map { Array($0.trimmed) }.filter { !$0.isEmpty }
        func wrong(_ text: [UInt8]) -> String {
            "\(rawValue) takes \(form.rawValue), and not \(SavedText.quoted(text))"
        }
        switch form {
        case .accounts: return items.first { !Self.isAccount($0) }.map(wrong)
        case .emails: return items.first { $0.contains { $0 <= 32 || $0 == UInt8(ascii: ";") } }.map(wrong)
        case .origins: return items.first { !CORSRules.isOrigin($0) }.map(wrong)
        case .hosts: return items.first { !Self.isHost($0) }.map(wrong)
        case .count, .depth, .percent, .length, .seconds, .days:
            guard self != .rateLimitLongestWait, let number = Double(value), number != number.rounded() else {
                return nil
            }
            return "\(rawValue) takes a whole number, and not \(SavedText.quoted(value.utf8))"
        case .elements:
            do throws(S3Error) { _ = try XMLElement.parse(Array("<\(rawValue)>\(value)</\(rawValue)>".utf8)) } catch {
                return "\(rawValue) takes \(form.rawValue). \(error.message)"
            }
            return nil
        case .ipv4: return value.isEmpty || Self.isUnicastIPv4(value) ? nil : wrong(Array(value.utf8))
        case .realms, .targets: return problem(withEntries: value)
        case .flag, .rate, .sizedRates, .domains, .address, .characters, .gibibytes, .pattern, .prefix, .addresses,
            .cluster, .broker, .keyUse, .queueType, .url, .destination, .dialect, .keyID, .checks:
            return nil
        }
    }

    /// Entries are separated by semicolons, and have a name and then words such as `key=VALUE`.
    private func problem(withEntries value: String) -> String? {
        guard !value.utf8.contains(where: { $0 < 32 }) else {
            return "\(rawValue) has a line break or tab in it; separate words with spaces and entries with semicolons"
        }
        for (number, entry) in zip(1..., value.split(separator: ";")) {
            let names = entry.split(separator: " ").dropFirst().map { $0.prefix { $0 != "=" }.lowercased() }
            if Set(names).count < names.count { return "entry \(number) of \(rawValue) repeats a NAME= word" }
        }
        return nil
    }

    /// Other separators, a user's name, a path, a wildcard or quotes would name an account that does not exist.
    private static func isAccount(_ name: [UInt8]) -> Bool {
        name.first != UInt8(ascii: "'") && !name.contains { $0 <= 32 || ":;/*\"[]".utf8.contains($0) }
            && !String(decoding: name, as: UTF8.self).contains(where: \.isWhitespace)
    }

    private static func isUnicastIPv4(_ text: String) -> Bool {
        let parts = text.split(separator: ".", omittingEmptySubsequences: false)
        let bytes = parts.compactMap { part in UInt8(part).flatMap { "\($0)" == part ? $0 : nil } }
        return parts.count == 4 && bytes.count == 4 && (1..<224).contains(bytes[0]) && bytes[0] != 127
    }

    private static func isHost(_ name: [UInt8]) -> Bool {
        name.allSatisfy { ASCII.isLetter($0) || ASCII.isDigit($0) || "-._".utf8.contains($0) }
            || (!name.contains(UInt8(ascii: "/")) && AddressRange(String(decoding: name, as: UTF8.self)) != nil)
    }
}
